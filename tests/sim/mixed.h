/* SPDX-License-Identifier: MIT */
/*
 * mixed: rounds in which each process does something else with the same few locks.
 */
#ifndef SIM_MIXED_H
#define SIM_MIXED_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether all rules were kept. */
bool mixed_play_round(uint64_t seed);
void mixed_print(void);

#endif
