/* SPDX-License-Identifier: MIT */
/*
 * settings: rounds with crontabs as people have them, under schedulers that differ in their zones.
 */
#ifndef SIM_SETTINGS_H
#define SIM_SETTINGS_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether all rules were kept.  The seed chooses the settings in turn. */
bool settings_play_round(uint64_t seed);

void settings_print(void);

#endif
