/* Part of threads.c: the machine that a server sees. It is the same everywhere, and has one processor, so that no lock spins. */
#include <ifaddrs.h>
#include <sys/sysinfo.h>
#include <sys/times.h>
#include <ucontext.h>

/*
 * The text of a file that describes the machine, or NULL for any other file. The real texts change, and their lengths would move the
 * server's later allocations. MongoDB's hash tables are ordered by their addresses, which shows in the results of $group.
 */
static const char *fixed_text_of(const char *path) {
  /* MongoDB divides by the number of processors that it finds there. */
  if (!strcmp(path, "/proc/cpuinfo")) return "processor\t: 0\nphysical id\t: 0\ncore id\t: 0\n\n";
  if (!strcmp(path, "/proc/self/stat"))
    return "5000000 (server) S 1 1 1 0 -1 0 0 0 0 0 0 0 0 0 20 0 1 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 17 0 0 0 0 0 0 0 0 0 0 0 0 0 0\n";
  if (!strcmp(path, "/proc/diskstats") || !strcmp(path, "/proc/self/mountinfo")) return "";
  return NULL;
}

/* While it starts, MariaDB measures its clocks, by reading each until it has moved several times. */
static void note_clock_read(void) {
  enum { MOST_READS = 2000, TICK_US = 1000 };
  static int reads;
  static int64_t reads_at_us;
  reads = reads_at_us == world->now_us ? reads + 1 : 0;
  reads_at_us = world->now_us;
  if (reads >= MOST_READS && !world->listens) sleep_until(world->now_us + TICK_US);
}

clock_t times(struct tms *spent) {
  note_clock_read();
  if (spent) memset(spent, 0, sizeof *spent);
  return world->now_us / 10000;
}

long sysconf(int name) { return name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF ? 1 : __sysconf(name); }
int get_nprocs(void) { return 1; }
int sched_getcpu(void) { return 0; }

int sched_getaffinity(IGNORED pid_t pid, size_t size, cpu_set_t *set) {
  memset(set, 0, size);
  CPU_SET_S(0, size, set);
  return 0;
}

int pthread_getaffinity_np(IGNORED pthread_t thread, size_t size, cpu_set_t *set) { return sched_getaffinity(0, size, set); }

/* Without it, MongoDB uses the timeout of epoll. */
int timerfd_create(IGNORED int clock, IGNORED int flags) { return errno = ENOSYS, -1; }

int gethostname(char *name, size_t length) { return snprintf(name, length, "database") < 0; }
int getifaddrs(struct ifaddrs **list) { return *list = NULL, 0; }

/* std::random_device, which would ask the processor. */
unsigned _ZNSt13random_device9_M_getvalEv(IGNORED void *device) { return draw(world); }

/* ---- The processor's clock. Reading it raises SIGSEGV here, so that signal is never blocked, and its handler is ours. ---- */

static struct sigaction own_fault_action;

static void answer_clock_read(IGNORED int number, siginfo_t *info, void *context) {
  greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
  const unsigned char *code = (const unsigned char *)registers[REG_RIP];
  int is_trap = info->si_code == SI_KERNEL && code[0] == 0x0f;
  int length = is_trap && code[1] == 0x31 ? 2 : is_trap && code[1] == 0x01 && code[2] == 0xf9 ? 3 : 0; /* rdtsc, rdtscp */
  /* A real fault happens again, and then meets the server's handler. */
  if (length == 0) return (void)REAL(sigaction)(SIGSEGV, &own_fault_action, NULL);
  uint64_t cycles = world->now_us * 1000;
  registers[REG_RAX] = (uint32_t)cycles;
  registers[REG_RDX] = cycles >> 32;
  if (length == 3) registers[REG_RCX] = 0;
  registers[REG_RIP] += length;
}

static void trap_processor_clock(void) {
  REAL(sigaction)(SIGSEGV, &(struct sigaction){.sa_sigaction = answer_clock_read, .sa_flags = SA_SIGINFO | SA_NODEFER}, NULL);
  prctl(PR_SET_TSC, PR_TSC_SIGSEGV);
}

int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
  if (number != SIGSEGV) return REAL(sigaction)(number, action, old);
  if (old) *old = own_fault_action;
  if (action) own_fault_action = *action;
  return 0;
}

int pthread_sigmask(int how, const sigset_t *given, sigset_t *old) {
  sigset_t set;
  if (given) set = *given, sigdelset(&set, SIGSEGV);
  return REAL(pthread_sigmask)(how, given ? &set : NULL, old);
}

int sigprocmask(int how, const sigset_t *set, sigset_t *old) { return (errno = pthread_sigmask(how, set, old)) ? -1 : 0; }
