/* SPDX-License-Identifier: MIT */
/*
 * pausers: each of these processes pauses some jobs by name, waits, and resumes them, again and again.
 * They sometimes use the same note, and with -m, --forget.  In half of the rounds, faults also aim at
 * their requests.
 *
 * A pause holds from when --pause has exited with 0, until its -t or until a --resume with its note has
 * begun.  It does not hold if a fault has removed it from the server's data.
 *
 *   paused   While a pause holds, no command of its job starts or runs, unless it has lost its lock.
 *            That includes the runs that have joined the job, or have waited for their turn below it.
 *   idle     The primary never answers that no command is left while one runs under the job's lock, and
 *            --pause does not exit with 0 while a command from before its start does.
 *   awaited  Without faults, the primary says that a run is outside the job if it is neither a job nor
 *            nested, and never if it is part of the job, unless the job was forgotten.  It names no run
 *            that has exited, and no --acquire.
 *   limit    Without faults or -w, --pause waits for a command outside the job only as long as a grant lasts.
 *   spared   Neither a pause nor a request to start a job takes a lock from a running command.
 *   skipped  The primary skips a run only for a pause that is in force, and never for a repeated
 *            request of an attempt that has started.
 *   resumed  After --resume has exited with 0, an earlier pause with its note is never in force again.
 *   note     Two pauses of a job with the same note never hold at once.
 *   status   Without faults, --pause exits with 75 only because of -w, -t, its note or a command outside
 *            the job, and neither action exits with an error.  -p does not check this.
 *   expiry   The key of the pauses expires.
 */
#include "pausers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "faults.h"
#include "line.h"
#include "process.h"
#include "protocol/script.h"
#include "rules.h"
#include "world.h"

#define JOBS 4
#define IDLE_JOB 3
#define NO_JOB 1 /* the exit status */
#define BUSY 75
#define SLACK SECOND /* for the pause between two polls, and some round trips */

/* What the primary has of a pause. */
enum state { ABSENT, IN_FORCE, ENDED };

/* One call of --pause, for one of its jobs. */
struct pause {
	const struct run *run;
	int job, note;
	int64_t ends_at;   /* by -t, at the earliest; NEVER */
	int64_t stored_at; /* when the primary first had it; NEVER */
	enum state state;
	bool has_returned; /* with 0 */
	bool met_resume;   /* which has begun, and may end it */
	bool is_resumed;
	bool met_other; /* the last answer has named a command outside the job */
	bool is_lost;	/* or a fault has changed it in another way */
};

static struct pauser {
	struct line line, forget_line;
	unsigned jobs;		    /* a bit for each */
	int note;		    /* 0: none */
	bool resumes;		    /* at its next start, or now */
	bool may_give_up, has_wait; /* has_wait: -w */
	int64_t waited_for_job_at;  /* when an answer last named a part of a job, or the start */
} pausers[PAUSERS];

/* The last request that has started the job of each process. */
static struct start {
	const struct run *run;
	int token;
	struct words call;
} starts[PROCESSES_MAX];

static bool is_enabled, has_faults;
static struct pausers_setting setting;
static struct pause *pauses;
static int pause_count;
static uint64_t holders_before; /* a bit for each running command that had the lock of a script */
static void (*tell_mode)(struct redis_client *, const struct words *, const char *, size_t);
static struct {
	long long calls, returned, resumed, skipped, skipped_at_start, failovers;
	long long others, waiters, forgotten; /* answers that have named such a run */
} counts;

/* --- the primary's data ---------------------------------------------------- */

static struct server *
get_primary(void)
{
	return setting.primary != NULL ? *setting.primary : &servers[0];
}

static struct object *
find_key(const char *kind, int lock)
{
	char key[40];

	if (kind == NULL)
		snprintf(key, sizeof(key), "lock:%c", 'A' + lock);
	else
		snprintf(key, sizeof(key), "rlock:%s:{lock:%c}", kind, 'A' + lock);
	return store_find(server_data(get_primary()), key, strlen(key));
}

static bool
has_token_of(const struct text *text, const struct run *r)
{
	int token;

	return run_of_token(text, &token) == r;
}

static bool
holds_lock(const struct run *r, int lock)
{
	const struct object *o = find_key(NULL, lock);
	int i;

	if (o == NULL || o->is_set)
		return false;
	if (strstr(o->value.data, "/nested") == NULL)
		return has_token_of(&o->value, r);

	o = find_key("holds", lock);
	for (i = 0; o != NULL && i < o->count; i++)
		if (has_token_of(&o->members[i].name, r) &&
		    o->members[i].score > (double)server_data(get_primary())->now_ms)
			return true;
	return false;
}

static enum state
read_state(const struct pause *pause, const struct object *o)
{
	int i;

	for (i = 0; o != NULL && i < o->count; i++)
		if (has_token_of(&o->members[i].name, pause->run))
			return o->members[i].score > (double)server_data(get_primary())->now_ms ?
			    IN_FORCE :
			    ENDED;
	return ABSENT;
}

static void
read_pauses(int job)
{
	const struct object *o = find_key("pause", job);
	struct pause *pause;

	if (o != NULL && o->expires_at == 0)
		break_rule(job, "expiry", "%s has none", o->key.data);

	for (pause = pauses; pause < pauses + pause_count; pause++) {
		if (pause->job != job)
			continue;
		pause->state = read_state(pause, o);
		if (pause->state == IN_FORCE)
			pause->stored_at = MIN(pause->stored_at, world_now);
		if (pause->state == IN_FORCE && pause->is_resumed && !pause->is_lost)
			break_rule(job, "resumed",
			    "the pause of job %c by rlock %d is in force after --resume", 'A' + job,
			    id_of(pause->run));
	}
}

void
pausers_note_change(unsigned lost_locks)
{
	struct pause *pause;
	enum state state;
	int i;

	if (!is_enabled)
		return;

	for (pause = pauses; pause < pauses + pause_count; pause++) {
		state = read_state(pause, find_key("pause", pause->job));
		pause->is_lost |= state != pause->state;
		pause->state = state;
	}
	for (i = 0; i < processes_used; i++)
		if (processes[i].alive && (lost_locks >> processes[i].run->lock & 1) != 0)
			processes[i].run->has_lost_attempt = true;
}

/* --- the rules for commands ------------------------------------------------ */

/* -t counts by the server's clock. */
static int64_t
get_server_time(void)
{
	return world_now + get_primary()->clock_offset_us;
}

static bool
holds(const struct pause *pause)
{
	return pause->has_returned && !pause->met_resume && !pause->is_lost &&
	    get_server_time() < pause->ends_at;
}

static bool
is_part_of_job(const struct run *r, int job)
{
	return r->lock == job && (r->is_job || r->has_joined_job);
}

static void
check_command(const struct process *p, const struct pause *pause, const char *action)
{
	const struct run *r = p->run;

	if (!p->task.running || !is_part_of_job(r, pause->job) || !holds(pause))
		return;
	if ((r->has_lost_attempt || !holds_lock(r, r->lock)) && excused(PAUSED_LOST_LOCK)) {
		trace(p->id, "has lost its lock, so the pause does not stop its command");
		return;
	}

	break_rule(r->lock, "paused", "the command of rlock %d %s, and rlock %d has paused job %c",
	    p->id, action, id_of(pause->run), name_of(r));
}

void
pausers_note_command(const struct process *p)
{
	const struct pause *pause;

	for (pause = pauses; pause < pauses + pause_count; pause++)
		check_command(p, pause, "begins");
}

static void
check_earlier_command(const struct process *p, const struct pause *pause)
{
	if (p->task.running && p->task.began_at < pause->run->started_at &&
	    !p->run->has_lost_attempt && !pause->is_lost && holds_lock(p->run, pause->job))
		break_rule(pause->job, "idle",
		    "rlock %d has paused job %c, and the command of rlock %d still holds its lock",
		    id_of(pause->run), 'A' + pause->job, p->id);
}

static void
note_return(struct pause *pause)
{
	const struct pause *other;
	int i;

	pause->has_returned = true;
	for (i = 0; i < processes_used; i++) {
		check_command(&processes[i], pause, "still runs");
		check_earlier_command(&processes[i], pause);
	}

	for (other = pauses; other < pauses + pause_count; other++)
		if (other != pause && other->job == pause->job && other->note == pause->note &&
		    holds(other) && holds(pause))
			break_rule(pause->job, "note",
			    "rlock %d and rlock %d have paused job %c with the same note",
			    id_of(other->run), id_of(pause->run), 'A' + pause->job);
}

/* --- the rules for scripts ------------------------------------------------- */

/* Returns -1 if the script is not about one of the jobs. */
static int
find_job(const struct words *call)
{
	const struct text *key = &call->at[3];
	int job = key->len == strlen("lock:A") ? key->data[5] - 'A' : -1;

	return job >= 0 && job < JOBS && (setting.jobs >> job & 1) != 0 ? job : -1;
}

static bool
asks_to_start(const struct words *call)
{
	const char *script = call->at[1].data;

	return strcmp(script, script_acquire_job) == 0 || strcmp(script, script_start_job) == 0 ||
	    strcmp(script, script_acquire_joined_job) == 0;
}

static int
find_token(const struct words *call)
{
	const struct text *text = rules_named_argument(call, "entry");
	int token = 0;

	(void)run_of_token(text != NULL ? text : rules_named_argument(call, "token"), &token);
	return token;
}

static void
note_holders(int job)
{
	struct process *p;

	holders_before = 0;
	for (p = processes; p < processes + processes_used; p++) {
		if (!p->task.running)
			continue;
		if (holds_lock(p->run, job))
			holders_before |= UINT64_C(1) << p->id;
		else if (p->run->lock == job)
			p->run->has_lost_attempt = true;
	}
}

static void
check_holders(int job)
{
	int i;

	for (i = 0; i < processes_used; i++)
		if ((holders_before >> i & 1) != 0 && !holds_lock(processes[i].run, job))
			break_rule(job, "spared",
			    "a script takes lock %c from the command of rlock %d", 'A' + job, i);
}

static void
check_skip(const struct run *r, const struct words *call, const char *reply, size_t len)
{
	const struct text text = { (char *)(uintptr_t)reply, len };
	const struct start *start = &starts[id_of(r)];
	const struct pause *pause = pauses;

	while (pause < pauses + pause_count &&
	    !(pause->job == find_job(call) && has_token_of(&text, pause->run)))
		pause++;

	if (pause == pauses + pause_count || pause->state != IN_FORCE)
		break_rule(r->lock, "skipped", "rlock %d is skipped, and its job is not paused",
		    id_of(r));
	else if ((holders_before >> id_of(r) & 1) != 0 && start->run == r &&
	    start->token == find_token(call))
		break_rule(r->lock, "skipped", "rlock %d is skipped, and its command is running",
		    id_of(r));
}

static void
check_script(const struct run *r, const struct words *call, const char *reply, size_t len)
{
	int job = find_job(call);
	bool is_pause = strcmp(call->at[1].data, script_pause) == 0;
	bool is_skip = rules_verdict(reply) == CODE_PAUSED;

	if (is_pause || asks_to_start(call))
		check_holders(job);
	if (is_pause || is_skip)
		read_pauses(job);
	if (is_skip)
		check_skip(r, call, reply, len);
}

/* --- the rules for the run that an answer to --pause names ------------------ */

static struct pauser *
pauser_of(const struct process *p)
{
	return &pausers[p->id - setting.first_process];
}

/* -p has faults of its own, which faults_any does not count. */
static bool
is_undisturbed(void)
{
	return !faults_any() && setting.primary == NULL;
}

static void
check_named_run(const struct run *named, int job, bool is_other)
{
	const struct process *p = named->process;
	bool is_running = p->run == named && p->task.running;
	bool is_forgotten =
	    named->was_forgotten || (named->outer != NULL && named->outer->was_forgotten);
	bool has_record = find_key("job", job) != NULL;

	counts.others += is_other;
	counts.waiters += !holds_lock(named, job);
	counts.forgotten += is_forgotten && is_running && is_part_of_job(named, job);
	if (!is_undisturbed() || named->hit)
		return;

	if (!p->alive || p->run != named || named->has_acquired)
		break_rule(job, "awaited", "--pause is to wait for rlock %d, which has no command",
		    p->id);

	/* After --forget, a run that waits for the lock can begin a new record. */
	if (is_other && is_running && is_part_of_job(named, job) && !(is_forgotten && has_record))
		break_rule(job, "awaited", "rlock %d is said to be outside job %c", p->id,
		    'A' + job);

	if (!is_other && named->outer == NULL && !is_part_of_job(named, job) && has_record)
		break_rule(job, "awaited", "rlock %d is said to be part of job %c", p->id,
		    'A' + job);
}

static void
check_limit(const struct process *p, int job, bool is_other)
{
	struct pauser *pauser = pauser_of(p);

	if (!is_other)
		pauser->waited_for_job_at = world_now;
	else if (!pauser->has_wait && is_undisturbed() &&
	    world_now > pauser->waited_for_job_at + SCRIPT_GRANT_MS * MS + SLACK)
		break_rule(job, "limit", "rlock %d waits for a command outside job %c", p->id,
		    'A' + job);
}

/* The reply is {OK, token or ''}, or {OK, token, 1} for a command outside the job. */
static void
check_pause_answer(const struct run *r, int job, const char *reply, size_t len)
{
	const struct text text = { (char *)(uintptr_t)reply, len };
	int token;
	const struct run *named = run_of_token(&text, &token);
	bool is_other = reply[1] == '3';

	for (struct pause *pause = pauses; pause < pauses + pause_count; pause++)
		if (pause->run == r && pause->job == job)
			pause->met_other = is_other;

	if (named == NULL && holders_before != 0)
		break_rule(job, "idle", "rlock %d is told that no command holds lock %c", id_of(r),
		    'A' + job);
	if (named != NULL) {
		check_named_run(named, job, is_other);
		check_limit(r->process, job, is_other);
	}
}

/* --- requests that arrive twice -------------------------------------------- */

static void
free_call(struct words *call)
{
	while (call->count > 0)
		free(call->at[--call->count].data);
}

static void
copy_call(struct words *to, const struct words *from)
{
	free_call(to);
	for (; to->count < from->count; to->count++)
		to->at[to->count] = text_copy(from->at[to->count].data, from->at[to->count].len);
}

/* The answer reaches nobody. */
static void
repeat(const struct run *r, const struct words *call)
{
	struct server *s = get_primary();
	struct buf reply = { 0 };

	if (!s->up || s->hangs || s->redis.script_error != NULL || world_now < s->busy_until)
		return;

	faults_count("twice");
	trace(TRACE_FAULT, "%s by rlock %d for %s arrives again", rules_script_name(&call->at[1]),
	    id_of(r), call->at[3].data);
	note_holders(find_job(call));
	redis_eval(&s->redis, call, &reply);
	check_script(r, call, buf_to_string(&reply), reply.len);
	buf_free(&reply);

	server_send_answers(s);
	if (setting.after_script != NULL)
		setting.after_script();
}

static void
on_repeat_start(const struct event *e)
{
	const struct process *p = e->object;
	const struct start *start = &starts[p->id];
	const struct run *r = p->run;
	int64_t expires_at;

	if (!p->task.running || start->run != r || r->has_lost_attempt || r->was_forgotten ||
	    !holds_lock(r, r->lock))
		return;

	expires_at = find_key(NULL, r->lock)->expires_at;
	repeat(r, &start->call);
	/* The rules of -p follow the leases, and do not see this request. */
	if (setting.primary != NULL && holds_lock(r, r->lock))
		find_key(NULL, r->lock)->expires_at = expires_at;
}

static void
on_repeat_pause(const struct event *e)
{
	const struct start *start = e->object;

	repeat(start->run, &start->call);
}

/* A pause has begun.  Its own request may come again, and so may that of the running attempt. */
static void
plan_repetitions(const struct run *r, const struct words *call)
{
	struct start *own = &starts[id_of(r)];
	struct process *p;

	if (!has_faults || !faults_is_chosen("twice") || !one_in(2))
		return;

	own->run = r;
	copy_call(&own->call, call);
	event_at(world_now + between(0, 2 * setting.length_us), on_repeat_pause, own, 0);
	for (p = processes; p < processes + processes_used; p++)
		if (p->task.running && p->run->lock == find_job(call))
			event_at(world_now + between(0, MS), on_repeat_start, p, 0);
}

/* --- the server's hooks ---------------------------------------------------- */

static bool
is_pauser(const struct process *p)
{
	return p->id >= setting.first_process && p->id < setting.first_process + PAUSERS;
}

static bool
concerns_job(const struct redis_client *client, const struct words *call)
{
	return client->redis == &get_primary()->redis && find_job(call) != -1;
}

static void
before_script(struct redis_client *client, const struct words *call)
{
	if (concerns_job(client, call))
		note_holders(find_job(call));
}

static void
note_start(const struct connection *c, const struct words *call)
{
	struct start *start = &starts[id_of(c->run)];
	bool needs_locks = rules_named_argument(call, "no_start") != NULL;

	if (c->process == NULL || c->process->task.began_at != 0 || is_pauser(c->process))
		return;

	/* A pause would rarely meet a job at these moments by chance. */
	if (c->run->outer != NULL || (needs_locks && one_in(2)))
		pausers_start_within(MS);
	if (needs_locks)
		return;

	c->run->has_lost_attempt = false;
	start->run = c->run;
	start->token = find_token(call);
	copy_call(&start->call, call);
}

/* The server has let a nested run join, or has told it to wait for its turn. */
static void
note_joining(struct run *r, int job)
{
	const struct run *outer = r->outer;

	if (outer == NULL || !is_part_of_job(outer, job) || !holds_lock(outer, job) ||
	    r->has_joined_job)
		return;

	r->has_joined_job = true;
	pausers_start_within(30 * MS);
}

/* --break removes the record of the runs that wait for their turn. */
static void
note_break(int job)
{
	for (struct process *p = processes; p < processes + processes_used; p++)
		if (p->alive && p->run->lock == job && !p->task.running)
			p->run->has_joined_job = false;
}

static void
note_forget(int job)
{
	for (struct process *p = processes; p < processes + processes_used; p++)
		if (p->alive && p->run->lock == job)
			p->run->was_forgotten = true;
	setting.after_forget(job);
}

static bool
begins_pause(const struct words *call)
{
	return strcmp(call->at[1].data, script_pause) == 0 &&
	    rules_named_argument(call, "length") != NULL &&
	    rules_named_argument(call, "checks") == NULL;
}

static void
after_script(struct redis_client *client, const struct words *call, const char *reply, size_t len)
{
	const struct connection *c = client->owner;
	int verdict = rules_verdict(reply);

	if (verdict == CODE_PAUSED && !c->run->met_pause && !is_pauser(c->run->process)) {
		c->run->met_pause = true;
		counts.skipped++;
		counts.skipped_at_start += strcmp(call->at[1].data, script_start_job) == 0;
	}

	if (!is_pauser(c->run->process))
		tell_mode(client, call, reply, len);
	else {
		trace(TRACE_SERVER, "%d: %s by rlock %d for %s answers %d",
		    (int)(c->server - servers) + 1, rules_script_name(&call->at[1]), id_of(c->run),
		    call->at[3].data, verdict);
		if (setting.after_script != NULL)
			setting.after_script();
	}

	if (!concerns_job(client, call))
		return;
	check_script(c->run, call, reply, len);
	if (strcmp(call->at[1].data, script_break) == 0)
		note_break(find_job(call));
	if (strcmp(call->at[1].data, script_forget) == 0)
		note_forget(find_job(call));
	if (verdict == VERDICT_OK && strcmp(call->at[1].data, script_pause) == 0)
		check_pause_answer(c->run, find_job(call), reply, len);
	if ((verdict == VERDICT_OK || verdict == VERDICT_HELD) &&
	    strncmp(rules_script_name(&call->at[1]), "acquire_joined", 14) == 0)
		note_joining(c->run, find_job(call));
	if (verdict == VERDICT_OK && asks_to_start(call))
		note_start(c, call);
	if (verdict == VERDICT_OK && begins_pause(call))
		plan_repetitions(c->run, call);
}

/* --- the processes --------------------------------------------------------- */

static bool
names(const struct pauser *pauser, const struct pause *pause)
{
	return (pauser->jobs >> pause->job & 1) != 0 && pauser->note == pause->note;
}

static bool
is_being_resumed(const struct pause *pause)
{
	int i;

	for (i = 0; i < PAUSERS; i++)
		if (processes[setting.first_process + i].alive && pausers[i].resumes &&
		    names(&pausers[i], pause))
			return true;
	return false;
}

static void
add_pauses(const struct process *p)
{
	const struct pauser *pauser = pauser_of(p);
	int64_t length_us = pauser->line.config.pause_ms * MS;
	struct pause *pause;
	int job;

	for (job = 0; job < JOBS; job++) {
		if ((pauser->jobs >> job & 1) == 0)
			continue;

		pauses = resize(pauses, sizeof(*pauses) * (size_t)(pause_count + 1));
		pause = &pauses[pause_count++];
		*pause = (struct pause) { .run = p->run,
			.job = job,
			.note = pauser->note,
			.ends_at = length_us > 0 ? get_server_time() + length_us - MS : NEVER,
			.stored_at = NEVER };
		pause->met_resume = is_being_resumed(pause);
	}
}

static bool
has_met_other_command(const struct run *r)
{
	for (const struct pause *pause = pauses; pause < pauses + pause_count; pause++)
		if (pause->run == r && pause->met_other)
			return !pauser_of(r->process)->has_wait;
	return false;
}

static void
check_status(const struct process *p, int status)
{
	const struct pauser *pauser = pauser_of(p);
	bool may_be_busy = !pauser->resumes &&
	    (pauser->may_give_up || pauser->note == 0 || has_met_other_command(p->run));

	if (status != 0 && status != NO_JOB && !(status == BUSY && may_be_busy) && is_undisturbed())
		break_rule(p->run->lock, "status",
		    "rlock %d exits with %d, and nothing had happened to it", p->id, status);
}

static void on_start(const struct event *e);

static void
start_later(struct process *p)
{
	int64_t most_us = pauser_of(p)->resumes ? setting.length_us : 8 * setting.length_us;

	event_at(world_now + between(0, one_in(4) ? 5 * MS : most_us), on_start, p, p->generation);
}

static void
on_killed(struct process *p)
{
	p->run->ended = true;
	pauser_of(p)->resumes = true;
	start_later(p);
}

static void
make_idle_job_known(struct pauser *pauser)
{
	line_begin(&pauser->line);
	line_add(&pauser->line, "-u%s", setting.url);
	line_add(&pauser->line, "-nk%c", 'A' + IDLE_JOB);
	line_add(&pauser->line, "--every=1d");
	line_add(&pauser->line, "true");
	line_read(&pauser->line);
	(void)worker_run(&pauser->line.config);
}

static void
ignore_command(struct process *p, bool begins)
{
	(void)p;
	(void)begins;
}

/* Another pauser may be waiting for this job, or about to. */
static void
forget_job(const struct process *p)
{
	struct line *line = &pauser_of(p)->forget_line;

	line_begin(line);
	line_add(line, "-u%s", setting.url);
	line_add(line, "--forget");
	line_add(line, "%c", 'A' + ffs((int)pauser_of(p)->jobs) - 1);
	line_read(line);
	line_trace(line, p->id);
	(void)worker_run(&line->config);
}

static void
run_pauser(struct process *p)
{
	struct pauser *pauser = pauser_of(p);
	struct pause *pause;
	int job;

	if (setting.after_forget != NULL && one_in(6))
		forget_job(p);

	pauser->waited_for_job_at = world_now;
	int status = worker_run(&pauser->line.config);

	trace(p->id, "exits with %d", status);
	p->run->ended = true;
	check_status(p, status);
	counts.returned += status == 0 && !pauser->resumes;
	counts.resumed += status == 0 && pauser->resumes;

	for (pause = pauses; status == 0 && pause < pauses + pause_count; pause++) {
		if (pause->run == p->run)
			note_return(pause);
		else if (pauser->resumes && names(pauser, pause) &&
		    pause->stored_at < p->run->started_at)
			pause->is_resumed = true;
	}
	for (job = 0; job < JOBS; job++)
		read_pauses(job);

	if (status == NO_JOB && !pauser->resumes && setting.has_idle_job)
		make_idle_job_known(pauser);

	/* It repeats a --resume that has failed. */
	pauser->resumes = !pauser->resumes || status > NO_JOB;
	start_later(p);
}

static void
choose_pause(struct pauser *pauser)
{
	bool is_timed = one_in(4), has_limit = one_in(4);

	do
		pauser->jobs = setting.jobs & (unsigned)pick(1 << JOBS);
	while ((pauser->jobs & ~(1u << IDLE_JOB)) == 0);
	pauser->note = one_in(3) ? 0 : 1 + (int)(pauser - pausers);
	pauser->may_give_up = is_timed || has_limit;
	pauser->has_wait = has_limit || one_in(3);

	line_add(&pauser->line, "--pause");
	if (is_timed)
		line_add(&pauser->line, "-t%lldms",
		    (long long)between(300, 300 + setting.length_us / MS));
	if (has_limit)
		line_add(&pauser->line, "-w%lldms",
		    (long long)between(0, 4 * setting.length_us / MS));
	else if (pauser->has_wait)
		line_add(&pauser->line, "-w1d");
}

static void
make_line(struct pauser *pauser)
{
	int job;

	line_begin(&pauser->line);
	line_add(&pauser->line, "-u%s", setting.url);
	if (pauser->resumes)
		line_add(&pauser->line, "--resume");
	else
		choose_pause(pauser);

	if (pauser->note != 0)
		line_add(&pauser->line, "--note=%d", pauser->note);
	for (job = 0; job < JOBS; job++)
		if ((pauser->jobs >> job & 1) != 0)
			line_add(&pauser->line, "%c", 'A' + job);
	line_read(&pauser->line);
}

static void
on_fault(const struct event *e)
{
	static const char *const faults[] = { "cut", "hang", "hang", "silence", "pause", "kill" };

	faults_strike(faults[pick(6)], e->object);
}

static void
on_start(const struct event *e)
{
	struct process *p = e->object;
	struct pauser *pauser = pauser_of(p);
	struct pause *pause;

	if (p->alive || p->generation != e->number || world_now >= setting.until)
		return;
	if (setting.new_run == NULL)
		(void)run_new(p, 0, 'x');
	else if (!setting.new_run(p))
		return;

	p->run->ttl_us = setting.length_us; /* for the fault "pause" */
	make_line(pauser);
	counts.calls += !pauser->resumes;
	if (!pauser->resumes)
		add_pauses(p);
	for (pause = pauses; pauser->resumes && pause < pauses + pause_count; pause++)
		pause->met_resume |= names(pauser, pause);

	if (!pauser->resumes && pauser->note == 0)
		pausers_start_within(MS / 2); /* perhaps with the same note */
	if (has_faults && one_in(3))
		event_at(world_now + between(0, 3 * MS), on_fault, p, 0);
	line_trace(&pauser->line, p->id);
	process_start(p, run_pauser);
}

void
pausers_start_within(int64_t us)
{
	struct process *p;

	if (!is_enabled)
		return;

	p = &processes[setting.first_process + pick(PAUSERS)];
	event_at(world_now + between(0, us), on_start, p, p->generation);
}

/* --- rounds ---------------------------------------------------------------- */

void
pausers_enable(void)
{
	is_enabled = true;
}

bool
pausers_exist(void)
{
	return is_enabled;
}

void
pausers_note_failover(void)
{
	bool is_paused = false;
	const struct pause *pause;

	for (pause = pauses; pause < pauses + pause_count; pause++)
		is_paused = is_paused || holds(pause) || !pause->run->ended;
	counts.failovers += is_paused;
}

void
pausers_begin(const struct pausers_setting *of_round)
{
	struct process *p;
	int i;

	if (!is_enabled)
		return;

	setting = *of_round;
	setting.jobs |= (unsigned)setting.has_idle_job << IDLE_JOB;
	has_faults = one_in(2);
	tell_mode = servers[0].redis.after_script;
	for (i = 0; i < (setting.primary != NULL ? 2 : 1); i++) {
		servers[i].redis.before_script = before_script;
		servers[i].redis.after_script = after_script;
	}

	for (i = 0; i < PAUSERS; i++) {
		p = &processes[setting.first_process + i];
		p->on_killed = on_killed;
		p->on_command = ignore_command;
		process_choose_clock(p, 100);
		pausers[i].resumes = false;
		start_later(p);
	}
}

void
pausers_end(void)
{
	int i;

	if (!is_enabled)
		return;

	for (i = 0; i < PAUSERS; i++)
		memory_free_all(&processes[setting.first_process + i]);
	for (i = 0; i < PROCESSES_MAX; i++)
		starts[i].run = NULL;
	pause_count = 0;
}

void
pausers_print(void)
{
	if (!is_enabled)
		return;

	printf("%lld times --pause, %lld of them with 0; %lld times --resume with 0\n",
	    counts.calls, counts.returned, counts.resumed);
	printf(
	    "%lld runs were skipped for a pause (%lld after their last lock); %lld failovers during a pause\n",
	    counts.skipped, counts.skipped_at_start, counts.failovers);
	printf(
	    "%lld answers to --pause named a command outside the job, %lld a waiter, %lld a run of a forgotten job\n",
	    counts.others, counts.waiters, counts.forgotten);
}
