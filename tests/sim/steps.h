/* SPDX-License-Identifier: MIT */
/*
 * steps: rounds in which --acquire takes a lock, commands run under its token, and others release it.
 */
#ifndef SIM_STEPS_H
#define SIM_STEPS_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether all rules were kept. */
bool steps_play_round(uint64_t seed, bool has_several_servers);
void steps_print(void);

#endif
