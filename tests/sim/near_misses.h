/* SPDX-License-Identifier: MIT */
/*
 * near_misses: rounds in which only the holder's prompt reaction prevents an overlap.
 */
#ifndef SIM_NEAR_MISSES_H
#define SIM_NEAR_MISSES_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether all rules were kept. */
bool near_misses_play_round(uint64_t seed);

#endif
