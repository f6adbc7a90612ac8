/* SPDX-License-Identifier: MIT */
/*
 * descriptors: lets a process that outlives its caller give up the files that it has inherited.
 */
#ifndef RLOCK_DESCRIPTORS_H
#define RLOCK_DESCRIPTORS_H

/*
 * Make each open descriptor a copy of `replacement`, unless `keeps` returns true for it.  If
 * `replacement` is -1, or cannot be copied, close the descriptor instead.
 */
void descriptors_drop(int replacement, bool (*keeps)(const void *arg, int fd), const void *arg);

#endif
