"""fleet_alerts.py LISTS RULES ALERT...: prints a case for `promtool test rules`.

LISTS has files from --list --metrics, each named after the time from which it holds.  The case
passes if only these alerts fire.  An ALERT is "NAME KEY CAUSE HOURS", with "-" for no cause, and
with the time for which it fires, rounded to hours.
"""
import json
import sys
from pathlib import Path

STEP = 300  # seconds between two samples, and between two evaluations


def read_list(path, began):
    """promtool's clock starts at 0."""
    samples = {}
    for line in path.read_text().splitlines():
        if not line.startswith("#"):
            name, value = line.split()
            samples[name] = float(value) - (began if "_timestamp_" in name else 0)
    return samples


def make_series(directory):
    times = sorted(int(path.name) for path in directory.iterdir())
    lists = {time - times[0]: read_list(directory / str(time), times[0]) for time in times}
    rows = []
    for at in range(0, max(lists) + 23 * 3600, STEP):
        newest = lists[max(time for time in lists if time <= at)]
        rows.append(newest | {"rlock_list_timestamp_seconds": at})

    names = sorted({name for row in rows for name in row})
    return len(rows), [{"series": name, "values": format_values(name, rows)} for name in names]


def format_values(name, rows):
    return " ".join(f"{row[name]:.3f}" if name in row else "stale" if name in before else "_"
                    for before, row in zip([{}] + rows, rows))


def make_sample(alert):
    name, key, cause, hours = alert.split()
    more = "" if cause == "-" else f',cause="{cause}"'
    return {"labels": f'{{alertname="{name}",key="{key}"{more}}}', "value": int(hours)}


def main(directory, rules, *alerts):
    count, series = make_series(Path(directory))
    hours = ('round(sum by (alertname, key, cause)'
             f' (count_over_time(ALERTS{{alertstate="firing"}}[1y])) * {STEP} / 3600)')
    check = {"expr": hours, "eval_time": f"{(count - 1) * STEP}s",
             "exp_samples": [make_sample(alert) for alert in alerts]}
    json.dump({"rule_files": [rules], "evaluation_interval": f"{STEP}s",
               "tests": [{"interval": f"{STEP}s", "input_series": series,
                          "promql_expr_test": [check]}]}, sys.stdout)


if __name__ == "__main__":
    main(*sys.argv[1:])
