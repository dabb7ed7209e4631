/* Part of both preloaded libraries: how a process joins the simulation, and how it gives its turn back to the conductor. */
#include "sandbox.h"
#include <dlfcn.h>

/* The C library's own function of that name. */
#define REAL(name)                                  \
  ({                                                \
    static __typeof__(name) *real;                  \
    real ? real : (real = dlsym(RTLD_NEXT, #name)); \
  })

static World *world;
static Process *self;
static __thread int takes_turns;

static void await_turn(int *has_turn) {
  while (!__atomic_exchange_n(has_turn, 0, __ATOMIC_SEQ_CST)) syscall(SYS_futex, has_turn, FUTEX_WAIT, 0, 0, 0, 0);
}

static void join_world(void) {
  World *shared = mmap(NULL, sizeof *world, PROT_READ | PROT_WRITE, MAP_SHARED, WORLD_FD, 0);
  if (shared == MAP_FAILED || enter_sandbox() != 0) {
    perror("cannot join the simulation");
    _exit(1);
  }
  close(WORLD_FD);
  close(LIBRARY_FD);
  world = shared;
  self = world->processes;
  takes_turns = 1;
  await_turn(&self->has_turn);
}

/* Returns in the next turn of this process, which comes at `until_us` at the latest. */
static void end_turn(int64_t until_us) {
  self->wake_us = until_us;
  syscall(SYS_write, TURN_OVER_FD, &(uint64_t){1}, sizeof(uint64_t));
  await_turn(&self->has_turn);
}
