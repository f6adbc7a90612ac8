/* SPDX-License-Identifier: MIT */
/*
 * fiber: by makecontext(3), and from then on by _longjmp(3): swapcontext(3) makes a
 * system call each time, for the signal mask.  A fiber whose function has returned
 * waits for the next one.
 */
#undef _FORTIFY_SOURCE /* it allows no jump to another stack */
#include "fiber.h"

#include <setjmp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <ucontext.h>

#define STACK_SIZE (256 * 1024)

struct fiber {
	jmp_buf inside;
	jmp_buf outside;
	void *stack;
	void (*fn)(void *);
	void *arg;
	bool is_free; /* its function has returned */
};

static struct fiber *current;

struct fiber *
fiber_new(void)
{
	struct fiber *f = calloc(1, sizeof(*f));

	if (f != NULL)
		f->stack = mmap(NULL, STACK_SIZE, PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (f == NULL || f->stack == MAP_FAILED) {
		perror("fiber");
		exit(EXIT_FAILURE);
	}
	return f;
}

static void
begin(void)
{
	for (;;) {
		current->fn(current->arg);
		current->is_free = true;
		fiber_wait();
	}
}

void
fiber_continue(struct fiber *f)
{
	current = f;
	if (_setjmp(f->outside) == 0)
		_longjmp(f->inside, 1);
	current = NULL;
}

void
fiber_start(struct fiber *f, void (*fn)(void *), void *arg)
{
	ucontext_t context;

	f->fn = fn;
	f->arg = arg;
	if (f->is_free) {
		f->is_free = false;
		fiber_continue(f);
		return;
	}
	getcontext(&context);
	context.uc_stack.ss_sp = f->stack;
	context.uc_stack.ss_size = STACK_SIZE;
	context.uc_link = NULL;
	makecontext(&context, begin, 0);
	current = f;
	if (_setjmp(f->outside) == 0)
		setcontext(&context);
	current = NULL;
}

void
fiber_wait(void)
{
	if (_setjmp(current->inside) == 0)
		_longjmp(current->outside, 1);
}
