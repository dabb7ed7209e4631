/* The system calls that wait with a timeout. The kernel knows nothing of skipped time, so the supervisor ends each wait that is due. */

enum { ERESTARTSYS = 512, ERESTARTNOHAND = 514, ERESTART_RESTARTBLOCK = 516 }; /* Only a tracer sees these errors. */

static const struct wait_call {
  int number, timeout_argument;
  enum { MILLISECONDS, TIMESPEC, TIMEVAL, SOCKET_OPTION } unit;
  int result_of_timeout;
} WAITS[] = {
    {SYS_futex, 3, TIMESPEC, -ETIMEDOUT},
    {SYS_epoll_wait, 3, MILLISECONDS, 0},
    {SYS_epoll_pwait, 3, MILLISECONDS, 0},
    {SYS_epoll_pwait2, 3, TIMESPEC, 0},
    {SYS_poll, 2, MILLISECONDS, 0},
    {SYS_ppoll, 2, TIMESPEC, 0},
    {SYS_select, 4, TIMEVAL, 0},
    {SYS_pselect6, 4, TIMESPEC, 0},
    {SYS_nanosleep, 0, TIMESPEC, 0},
    {SYS_clock_nanosleep, 2, TIMESPEC, 0},
    {SYS_semtimedop, 3, TIMESPEC, -EAGAIN},
    {SYS_rt_sigtimedwait, 2, TIMESPEC, -EAGAIN},
    {SYS_read, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_readv, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_recvfrom, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_recvmsg, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_recvmmsg, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_accept, 0, SOCKET_OPTION, -EAGAIN},
    {SYS_accept4, 0, SOCKET_OPTION, -EAGAIN},
};
#define EACH_WAIT(w) for (const struct wait_call *w = WAITS; w < WAITS + sizeof WAITS / sizeof *WAITS; w++)

static const struct wait_call *find_wait(long number) {
  EACH_WAIT(w) if (w->number == number) return w;
  return NULL;
}

static uint64_t argument(const struct user_regs_struct *r, int index) { return (uint64_t[]){r->rdi, r->rsi, r->rdx, r->r10, r->r8}[index]; }

/* Returns -1 if the call has no timeout. */
static int64_t read_timeout(const struct thread *t) {
  if (t->wait->unit == MILLISECONDS) return (int)t->wait_argument * MS;
  struct timespec time = {0};
  if (t->wait->unit == SOCKET_OPTION) {
    int file = copy_descriptor(t->process, t->wait_argument);
    getsockopt(file, SOL_SOCKET, SO_RCVTIMEO, &time, &(socklen_t){sizeof time});
    close(file);
  } else if (!read_memory(t, t->wait_argument, &time, sizeof time) && errno == EPERM)
    note_obstacle(t, "does not allow its memory to be read");
  if (t->wait->unit != TIMESPEC) time.tv_nsec *= 1000;
  return time.tv_sec < 0 || nanoseconds_of(time) == 0 ? -1 : nanoseconds_of(time);
}

static void note_wait(struct thread *t, const struct wait_call *wait, const struct user_regs_struct *r) {
  t->wait = wait;
  t->wait_argument = argument(r, wait->timeout_argument);
  int is_sleep = wait->number == SYS_clock_nanosleep;
  int is_absolute = is_sleep ? r->rsi & TIMER_ABSTIME : wait->number == SYS_futex && (r->rsi & 127) == FUTEX_WAIT_BITSET;
  clockid_t clock = is_sleep ? (clockid_t)r->rdi : is_absolute && r->rsi & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  int64_t timeout = read_timeout(t);
  if (timeout < 0 || is_cpu_clock(clock)) t->wait = NULL;
  t->length = timeout - (is_absolute ? now_on(clock) : 0);
  t->deadline = t->wait ? now() + t->length : NEVER;
  t->is_late = is_absolute && lead_on(&lead, clock) > 0;
}

/* A `select` that times out returns empty sets. Like `ppoll`, it stores the time that is left. */
static void clear_results(const struct thread *t, const struct user_regs_struct *r) {
  static const char zeros[1 << 17];
  int is_select = t->wait->number == SYS_select || t->wait->number == SYS_pselect6;
  size_t count = is_select ? (unsigned)r->rdi : 0;
  if (count > FD_SETSIZE) {
    // The kernel ignores descriptors beyond the size of the process's descriptor table.
    char status[1024];
    read_proc(t->id, "status", status, sizeof status);
    size_t table_size = number_after(status, "\nFDSize:");
    if (table_size < count) count = table_size;
  }
  size_t set_size = (count + 63) / 64 * 8;
  for (int i = 1; is_select && i <= 3 && set_size <= sizeof zeros; i++) write_memory(t, argument(r, i), zeros, set_size);
  if (is_select || t->wait->number == SYS_ppoll) write_memory(t, t->wait_argument, zeros, sizeof(struct timespec));
}

/* Called after PTRACE_INTERRUPT. Makes the recorded wait time out if it is due, and restarts any other system call. */
static void end_wait(struct thread *t, struct user_regs_struct *r) {
  long error = -r->rax, call = r->orig_rax;
  t->is_interrupted = 0;
  if (call < 0 || !(error == EINTR || (error >= ERESTARTSYS && error <= ERESTART_RESTARTBLOCK))) return;
  int is_same_call = t->wait && (call == t->wait->number || call == SYS_restart_syscall);
  if (is_same_call && argument(r, t->wait->timeout_argument) == t->wait_argument && t->deadline == NEVER) {
    clear_results(t, r);
    r->rax = t->wait->result_of_timeout;
    t->wait = NULL;
  } else if (error == EINTR) r->rax = -ERESTARTNOHAND;
  ptrace(PTRACE_SETREGS, t->id, 0, r);
}

/* Called before a signal is delivered. A traced thread is also woken by signals that it ignores, which must not end or restart its wait. */
static void resume_wait(struct thread *t, struct user_regs_struct *r) {
  long error = -r->rax, call = r->orig_rax;
  if (!find_wait(call) || !(error == EINTR || (error >= ERESTARTSYS && error <= ERESTART_RESTARTBLOCK))) return;
  // An event loop handles EINTR, and then computes a better timeout than a restart would have.
  if (error == EINTR && call != SYS_epoll_wait && call != SYS_epoll_pwait && call != SYS_epoll_pwait2) {
    r->rax = -ERESTARTNOHAND;
    ptrace(PTRACE_SETREGS, t->id, 0, r);
  }
  if (!t->wait || t->wait->number != call || argument(r, t->wait->timeout_argument) != t->wait_argument || t->deadline == NEVER) return;
  // The kernel has stored the remaining real time. Overwrite that value with the time left on the skipped clock.
  int64_t time = now();
  struct timespec left = timespec_of(t->deadline > time + 1000 ? t->deadline - time : 1000);
  if (call == SYS_select) left.tv_nsec /= 1000;
  if (call == SYS_select || call == SYS_pselect6 || call == SYS_ppoll) write_memory(t, t->wait_argument, &left, sizeof left);
  if (call == SYS_nanosleep) write_memory(t, r->rsi, &left, sizeof left);
  if (call == SYS_clock_nanosleep && !(r->rsi & TIMER_ABSTIME)) write_memory(t, r->r10, &left, sizeof left);
}

#define LOAD(field) (struct sock_filter) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define JUMP(test, value, yes, no) (struct sock_filter) BPF_JUMP(BPF_JMP | test | BPF_K, value, yes, no)
#define RETURN(action) (struct sock_filter) BPF_STMT(BPF_RET | BPF_K, action)

/* Appends a rule for one system call. It stops the thread if `test` of the argument at `index` gives `expected`. */
static struct sock_filter *add_rule(struct sock_filter *at, int number, int index, int test, uint32_t value, int expected) {
  *at++ = JUMP(BPF_JEQ, number, 0, 4);
  *at++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args) + 8 * index);
  *at++ = JUMP(test, value, !expected, expected);
  *at++ = RETURN(SECCOMP_RET_TRACE);
  *at++ = RETURN(SECCOMP_RET_ALLOW);
  return at;
}

/* Makes this process and its descendants stop before each wait with a timeout, and whenever they set a timer. */
static int install_filter(void) {
  static const int TIMER_CALLS[] = {SYS_alarm, SYS_setitimer, SYS_getitimer, SYS_timerfd_settime, SYS_timer_settime, SYS_io_uring_setup};
  struct sock_filter code[200] = {
      LOAD(arch),
      JUMP(BPF_JEQ, AUDIT_ARCH_X86_64, 1, 0),
      RETURN(SECCOMP_RET_ALLOW),
      LOAD(nr),
      // Of the futex operations, only FUTEX_WAIT and FUTEX_WAIT_BITSET are traced. Others use the timeout argument differently.
      JUMP(BPF_JEQ, SYS_futex, 0, 6),
      LOAD(args[1]),
      BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 127),
      JUMP(BPF_JEQ, FUTEX_WAIT, 2, 0),
      JUMP(BPF_JEQ, FUTEX_WAIT_BITSET, 1, 0),
      RETURN(SECCOMP_RET_ALLOW),
      LOAD(nr),
  };
  struct sock_filter *at = code + 11;
  EACH_WAIT(w) {
    if (w->unit == SOCKET_OPTION) continue;
    if (w->unit == MILLISECONDS) {
      // A negative timeout means none.
      *at++ = JUMP(BPF_JEQ, w->number, 0, 4);
      *at++ = (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args) + 8 * w->timeout_argument);
      *at++ = JUMP(BPF_JSET, 0x80000000, 0, 1);
      *at++ = RETURN(SECCOMP_RET_ALLOW);
      *at++ = LOAD(nr);
    }
    at = add_rule(at, w->number, w->timeout_argument, BPF_JEQ, 0, 0);
  }
  for (size_t i = 0; i < sizeof TIMER_CALLS / sizeof *TIMER_CALLS; i++) at = add_rule(at, TIMER_CALLS[i], 0, BPF_JGE, 0, 1);
  at = add_rule(at, SYS_setsockopt, 2, BPF_JEQ, SO_RCVTIMEO, 1);
  at = add_rule(at, SYS_io_uring_enter, 3, BPF_JSET, IO_URING_HAS_TIMEOUT, 1);
  at = add_rule(at, SYS_futex_waitv, 3, BPF_JEQ, 0, 0);
  *at++ = RETURN(SECCOMP_RET_ALLOW);
  struct sock_fprog filter = {at - code, code};
  // Some kernels would otherwise turn on costly mitigations of speculative execution.
  int flags = SECCOMP_FILTER_FLAG_SPEC_ALLOW;
  if (syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter) == 0) return 1;
  return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &filter) == 0;
}
