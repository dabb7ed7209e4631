/* The memory that the conductor shares with all processes of one server. Only the process whose turn it is touches it. */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <poll.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Descriptors that a server inherits: this memory, the eventfd that ends a turn, the preloaded library, and a socket for `Dial`s. */
enum { WORLD_FD = 200, TURN_OVER_FD, LIBRARY_FD, DIAL_FD };
enum { MAX_PROCESSES = 2048 };
/* Above the largest pid of Linux, so a simulated pid that reaches the kernel names no process. */
enum { FIRST_PID = 5000000 };
#define NEVER INT64_MAX
/* Marks a parameter that a signature requires, such as that of a function of the C library. */
#define IGNORED __attribute__((unused))

enum State { UNUSED, ALIVE, EXITED };
/* Why a run cannot go on. The same list is in src/services/simulated-runner/databases/lockstep/conductor.ts. */
enum Failure { NO_FAILURE, SERVER_ENDED, ENDLESS, CONNECTS_OUT, STARTS_PROGRAM };

typedef struct {
  enum State state;
  int has_turn; /* the futex on which it waits */
  int real_pid, pid;
  int parent;       /* an index of `processes` */
  int connection;   /* the last one that was accepted before it was forked */
  int runnable;     /* something has happened that it may be waiting for */
  int is_new;       /* it has not had a turn yet */
  uint64_t signals; /* sent to it, and delivered in its next turn */
  void *semaphore;  /* the one that it waits for */
  int64_t wake_us;
} Process;

typedef struct {
  int64_t now_us;         /* the monotonic clock, by which all waits end. At the usual date it counts from 1970 */
  int64_t wall_offset_us; /* how far the wall clock is ahead of it */
  uint64_t random;
  int listens, booted, forks, accepted;
  int may_dial;    /* it is a member of a cluster, and connects to the others */
  int is_internal; /* the current order comes from a peer or from the simulator itself, so its request does not stall */
  enum Failure failure;
  int count; /* the slots of `processes` that were ever used */
  Process processes[MAX_PROCESSES];
} World;

/* A connection that a server opens. It comes with the far end of its socket pair. */
typedef struct {
  uint32_t process, address, port;
} Dial;

#define FOR_EACH_PROCESS(p) for (Process *p = world->processes; p < world->processes + world->count; p++)

/* How far a clock is ahead of `now_us`. */
static inline int64_t offset_of_clock(const World *world, clockid_t clock) {
  int is_wall = clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM || clock == CLOCK_TAI;
  return is_wall ? world->wall_offset_us : 0;
}

/* SplitMix64 (Steele, Lea and Flood, 2014). */
static inline uint64_t draw(World *world) {
  uint64_t z = (world->random += 0x9e3779b97f4a7c15);
  z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
  z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
  return z ^ (z >> 31);
}
