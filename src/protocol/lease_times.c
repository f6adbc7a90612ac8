/* SPDX-License-Identifier: MIT */
#include "protocol/lease_times.h"

#include <sys/param.h>

/* With --on-lost retake, the last renewal has to show that a failover is
 * recent, so it must be much younger than the hold-back time. */
#define RETAKE_RENEW_MS 2000

/* How long a failover takes once the primary counts as dead: the election, the
 * promotion, and rlock's next try. */
#define FAILOVER_MS 7000
#define TTL_STEP_MS 5000 /* the -t that is advised is a multiple of this */

/* Computes when to renew a lease of ttl_ms that was requested at sent_at, and when to stop and kill
 * the command if no renewal succeeds.  expires_at is about 1% early, since the server's clock may
 * run faster. */
struct lease_times
lease_times_compute(int64_t sent_at, int64_t ttl_ms, int64_t kill_after_ms)
{
	struct lease_times lease;

	lease.expires_at = sent_at + ttl_ms - (ttl_ms / 100 + 2);
	lease.kill_at = lease.expires_at - MIN(MAX(ttl_ms / 50, 5), 500);
	lease.stop_at = lease.kill_at - MIN(kill_after_ms, ttl_ms / 8);
	lease.renew_at = sent_at + ttl_ms / 3;
	return lease;
}

struct lease_times
lease_times_for_run(const struct config *cfg, bool expires, int64_t sent_at,
    int64_t lease_ms)
{
	struct lease_times lease = lease_times_compute(sent_at,
	    MAX(lease_ms, cfg->ttl_ms), config_kill_delay_ms(cfg));

	lease.renew_at = sent_at + cfg->ttl_ms / 3;
	if (!expires)
		lease.expires_at = lease.kill_at = lease.stop_at = INT64_MAX;
	else if (cfg->on_lost == ON_LOST_RETAKE)
		lease.renew_at = MIN(lease.renew_at, sent_at + RETAKE_RENEW_MS);
	return lease;
}

int64_t
lease_times_hold_back_ms(const struct config *cfg)
{
	return MIN(LEASE_RETRY_MAX_MS + cfg->connect_timeout_ms +
		CONFIG_KILL_AFTER_MS,
	    LEASE_HOLD_BACK_MAX_MS);
}

/* A holder renews after a third of its lease, so two thirds were left at least. */
int64_t
lease_times_hold_back_until_renewal_ms(int64_t left_ms)
{
	return MIN(left_ms / 2 + CONFIG_KILL_AFTER_MS, LEASE_HOLD_BACK_MAX_MS);
}

/* The longest outage that a command survives.  At worst, it begins just before
 * a renewal is due. */
static int64_t
outage_covered_ms(const struct config *cfg, int64_t ttl_ms)
{
	struct lease_times lease =
	    lease_times_compute(0, ttl_ms, config_kill_delay_ms(cfg));

	return lease.stop_at - lease.renew_at;
}

int64_t
lease_times_ttl_for_failover_ms(const struct config *cfg, int64_t ttl_ms,
    int64_t detect_ms)
{
	int64_t outage_ms = detect_ms + FAILOVER_MS;
	int64_t enough_ms = outage_ms / 2 * 3 / TTL_STEP_MS * TTL_STEP_MS;

	if (outage_covered_ms(cfg, ttl_ms) >= outage_ms)
		return 0;
	while (outage_covered_ms(cfg, enough_ms) < outage_ms)
		enough_ms += TTL_STEP_MS;
	return enough_ms;
}

/* The ping that stays unanswered is sent up to half the timeout late. */
int64_t
lease_times_cluster_detect_ms(int64_t node_timeout_ms)
{
	return node_timeout_ms + node_timeout_ms / 2;
}

/* Returns how long one try to renew the lock may take.  The limit of a sixth of the lease leaves
 * time for further tries. */
int64_t
lease_times_renew_timeout_ms(int64_t ttl_ms, int64_t command_timeout_ms)
{
	return MIN(command_timeout_ms, ttl_ms / 6);
}

/* Returns how long one try to release the lock may take.  All tries together have
 * command_timeout_ms, so one try gets at most half of that, to leave time for a second. */
int64_t
lease_times_release_try_timeout_ms(int64_t ttl_ms, int64_t command_timeout_ms)
{
	return MAX(MIN(command_timeout_ms / 2, ttl_ms / 6), 1);
}

/* Returns how long each server may take to answer, if several servers vote on the lock. */
int64_t
lease_times_vote_timeout_ms(int64_t ttl_ms)
{
	return MIN(MAX(ttl_ms / 20, 50), 1000);
}

/* Returns when rlock gives up all tries to release the lock: after timeout_ms, or when the lease
 * expires, if that is sooner.  If it has already expired, only timeout_ms counts. */
int64_t
lease_times_release_deadline(int64_t now, int64_t expires_at,
    int64_t timeout_ms)
{
	return now +
	    (now >= expires_at ? timeout_ms :
				 MIN(timeout_ms, expires_at - now));
}
