/*
 * Preloaded into an unchanged server. Its processes run one at a time, and give up their turn wherever they would block.
 * The clock, alarms, signals, randomness and pids are the simulation's. Nothing here knows SQL or the Redis protocol.
 * Only main threads take turns.
 */
#include "world.h"
#include "turns.h"
#include "surroundings.h"
#include "background.h"
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/shm.h>

static int64_t alarm_us = NEVER;
static uint64_t turns; /* that this process has had */

__attribute__((constructor)) static void begin(void) { join_world(); }

static void note_clock_read(void) {}

static const char *fixed_text_of(IGNORED const char *path) { return NULL; }

/* ---- Turns ---- */

static sigset_t block_signals(void) {
  sigset_t all, before;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &before);
  return before;
}

/* To the main thread: the kernel would choose any thread of the process, which then runs out of turn. */
static int send_to_self(int number) { return syscall(SYS_tgkill, self->real_pid, self->real_pid, number); }

static int has_handler(int number) {
  struct sigaction action;
  return sigaction(number, NULL, &action) == 0 && action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN;
}

/* Ends the turn and waits for the next, which comes at `until_us` at the latest. Returns whether a signal was handled. */
static int yield(int64_t until_us) {
  sigset_t before = block_signals(), pending;
  prctl(PR_SET_PDEATHSIG, SIGKILL); /* PostgreSQL asks for another signal, which a waiting process would never handle. */
  end_turn(until_us < alarm_us ? until_us : alarm_us);
  turns++;

  uint64_t signals = self->signals;
  self->signals = 0;
  if (world->now_us >= alarm_us) {
    alarm_us = NEVER;
    signals |= 1ULL << SIGALRM;
  }
  int interrupted = 0;
  for (int number = 1; number < 64; number++)
    if (signals >> number & 1) send_to_self(number);
  sigpending(&pending);
  for (int number = 1; number < 64; number++)
    interrupted |= sigismember(&pending, number) == 1 && !sigismember(&before, number) && has_handler(number);
  sigprocmask(SIG_SETMASK, &before, NULL);
  return interrupted;
}

/* ---- Waiting ---- */

/* Repeats `attempt`, which does not block, once in each turn until it is not 0. A negative timeout never ends. */
#define RETURN_WHEN_READY(timeout_us, attempt)                                            \
  for (int64_t span = (timeout_us), end_us = span < 0 ? NEVER : world->now_us + span;;) { \
    int result = (attempt);                                                               \
    if (result != 0 || world->now_us >= end_us) return result;                            \
    if (yield(end_us)) return errno = EINTR, -1;                                          \
  }

int epoll_wait(int fd, struct epoll_event *events, int count, int ms) {
  if (!takes_turns) return REAL(epoll_wait)(fd, events, count, ms);
  await_background();
  RETURN_WHEN_READY(ms * 1000LL, REAL(epoll_wait)(fd, events, count, 0))
}

int poll(struct pollfd *fds, nfds_t count, int ms) {
  if (!takes_turns) return REAL(poll)(fds, count, ms);
  RETURN_WHEN_READY(ms * 1000LL, REAL(poll)(fds, count, 0))
}

static int select_now(int count, fd_set *sets[3], const fd_set asked[3]) {
  for (int i = 0; i < 3; i++)
    if (sets[i]) *sets[i] = asked[i];
  return REAL(select)(count, sets[0], sets[1], sets[2], &(struct timeval){0});
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  if (!takes_turns) return REAL(select)(count, reads, writes, errors, timeout);
  fd_set *sets[3] = {reads, writes, errors}, asked[3];
  for (int i = 0; i < 3; i++)
    if (sets[i]) asked[i] = *sets[i];
  RETURN_WHEN_READY(timeout ? timeout->tv_sec * 1000000LL + timeout->tv_usec : -1, select_now(count, sets, asked))
}

int nanosleep(const struct timespec *duration, struct timespec *left) {
  if (!takes_turns) return REAL(nanosleep)(duration, left);
  if (!world->listens) return 0; /* Valkey sleeps to measure the processor's clock, but a start takes no simulated time. */
  int64_t end_us = world->now_us + duration->tv_sec * 1000000LL + (duration->tv_nsec + 999) / 1000;
  while (world->now_us < end_us)
    if (yield(end_us) && world->now_us < end_us) {
      if (left) *left = (struct timespec){(end_us - world->now_us) / 1000000, (end_us - world->now_us) % 1000000 * 1000};
      return errno = EINTR, -1;
    }
  return 0;
}

int usleep(useconds_t us) { return nanosleep(&(struct timespec){us / 1000000, us % 1000000 * 1000}, NULL); }

int sem_wait(sem_t *semaphore) {
  if (!takes_turns) return REAL(sem_wait)(semaphore);
  while (sem_trywait(semaphore) != 0) {
    self->semaphore = semaphore;
    yield(NEVER);
  }
  self->semaphore = NULL;
  return 0;
}

int sem_post(sem_t *semaphore) {
  if (takes_turns)
    FOR_EACH_PROCESS(p) p->runnable |= p->semaphore == semaphore;
  return REAL(sem_post)(semaphore);
}

/* A commit takes 0.2 to 2.2 ms, in which others do not see it yet. That is what lets single statements race. */
int fdatasync(IGNORED int fd) {
  if (!takes_turns || !world->booted) return 0;
  for (int64_t end_us = world->now_us + 200 + draw(world) % 2000; world->now_us < end_us;) yield(end_us);
  return 0;
}

int setitimer(IGNORED __itimer_which_t which, const struct itimerval *timer, struct itimerval *old) {
  int64_t us = timer->it_value.tv_sec * 1000000LL + timer->it_value.tv_usec;
  alarm_us = us > 0 ? world->now_us + us : NEVER;
  if (old) memset(old, 0, sizeof *old);
  return 0;
}

/* ---- Processes ---- */

pid_t fork(void) {
  Process *child = world->processes;
  while (child < world->processes + world->count && child->state != UNUSED) child++;
  if (child == world->processes + MAX_PROCESSES) return errno = EAGAIN, -1;
  if (child == world->processes + world->count) world->count++;
  *child = (Process){
      .pid = FIRST_PID + ++world->forks, .parent = self - world->processes, .connection = world->accepted, .runnable = 1, .is_new = 1};

  sigset_t before = block_signals();
  pid_t parent = self->real_pid, real_pid = REAL(fork)();
  if (real_pid == 0) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (getppid() != parent) _exit(1);
    self = child;
    alarm_us = NEVER;
    await_turn(&self->has_turn);
  } else if (real_pid > 0) {
    child->real_pid = real_pid;
    child->state = ALIVE;
  }
  sigprocmask(SIG_SETMASK, &before, NULL);
  return real_pid > 0 ? child->pid : real_pid;
}

/* Reaches only the server's own processes. Each of them is its own process group. */
int kill(pid_t pid, int number) {
  if (abs(pid) == self->pid) return send_to_self(number);
  FOR_EACH_PROCESS(p) {
    if (p->state == UNUSED || p->pid != abs(pid)) continue;
    if (number > 0 && number < 64) {
      p->signals |= 1ULL << number;
      p->runnable = 1;
    }
    return 0;
  }
  return errno = ESRCH, -1;
}

pid_t waitpid(pid_t pid, int *status, int options) {
  for (;; yield(NEVER)) {
    int has_children = 0;
    FOR_EACH_PROCESS(p) {
      if (p == self || p->state == UNUSED || world->processes + p->parent != self || (pid > 0 && p->pid != pid)) continue;
      has_children = 1;
      if (p->state != EXITED) continue;
      REAL(waitpid)(p->real_pid, status, 0);
      p->state = UNUSED;
      return p->pid;
    }
    if (!has_children) return errno = ECHILD, -1;
    if (options & WNOHANG) return 0;
  }
}

/* Connections are accepted in the order in which the conductor opened them, so their count identifies them. */
int accept4(int fd, __SOCKADDR_ARG address, socklen_t *length, int flags) {
  int accepted = REAL(accept4)(fd, address, length, flags);
  if (accepted >= 0) world->accepted++;
  return accepted;
}

int accept(int fd, __SOCKADDR_ARG address, socklen_t *length) { return accept4(fd, address, length, 0); }

/* A killed PostgreSQL would leave its System V segment behind. This one goes with the last process that uses it. */
int shmget(IGNORED key_t key, size_t size, int flags) {
  int id = REAL(shmget)(IPC_PRIVATE, size, flags);
  if (id >= 0 && shmat(id, NULL, SHM_RDONLY) != (void *)-1) shmctl(id, IPC_RMID, NULL);
  return id;
}

/* On arm64, Redis tests MADV_FREE with a child and a blocking read, unless the kernel does not know that advice. */
int madvise(void *address, size_t length, int advice) {
  return advice == MADV_FREE ? (errno = EINVAL, -1) : syscall(SYS_madvise, address, length, advice);
}

#include "dialed-sockets.h"

/* ---- Connections that the server opens ---- */

static int may_dial(int family) { return takes_turns && world->may_dial && family == AF_INET; }

int connect(int fd, __CONST_SOCKADDR_ARG address, IGNORED socklen_t length) {
  if (!may_dial(address.__sockaddr__->sa_family)) return refuse(CONNECTS_OUT);
  if (fd >= 0 && fd < MAX_DIALED_FD) was_dialed[fd] = 1;
  return dial(fd, address.__sockaddr_in__);
}

int socket(int domain, int type, int protocol) {
  if (may_dial(domain)) return REAL(socket)(AF_UNIX, type, 0);
  return domain == AF_UNIX ? REAL(socket)(domain, type, protocol) : refuse(CONNECTS_OUT);
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  if (hints && hints->ai_flags & AI_NUMERICHOST) return REAL(getaddrinfo)(host, service, hints, found);
  struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  if (may_dial(AF_INET) && REAL(getaddrinfo)(host, service, &numeric, found) == 0) return 0;
  return refuse(CONNECTS_OUT), EAI_FAIL;
}
