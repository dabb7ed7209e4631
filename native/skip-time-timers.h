/* Asynchronous timers. The supervisor emulates alarms, and rearms each timerfd after a clock step. */

static struct timer_file {
  pid_t process;
  int number;
  int64_t deadline;
} timer_files[1024];
static int timer_file_count;
#define EACH_TIMER_FILE(f) for (struct timer_file *f = timer_files; f < timer_files + timer_file_count; f++)

/* Makes the system call return `result` without running in the kernel. */
static void skip_system_call(const struct thread *t, struct user_regs_struct *r, long result) {
  r->orig_rax = -1;
  r->rax = result;
  ptrace(PTRACE_SETREGS, t->id, 0, r);
}

static int64_t nanoseconds_in(struct timeval time) { return nanoseconds_of((struct timespec){time.tv_sec, time.tv_usec * 1000}); }
static struct timeval timeval_of(int64_t time) { return (struct timeval){time / SECOND, time % SECOND / 1000}; }

/* Emulates `alarm`, and `setitimer` and `getitimer` with ITIMER_REAL. */
static void emulate_alarm(const struct thread *t, struct user_regs_struct *r) {
  struct thread *process = find_thread(t->process);
  int is_alarm = r->orig_rax == SYS_alarm, only_reads = r->orig_rax == SYS_getitimer;
  if (!process || (!is_alarm && (int)r->rdi != ITIMER_REAL)) return;
  struct itimerval wanted = {.it_value = {is_alarm ? (unsigned)r->rdi : 0, 0}};
  if (r->orig_rax == SYS_setitimer && r->rsi && !read_memory(t, r->rsi, &wanted, sizeof wanted)) return;
  int64_t time = now(), left = process->alarm == NEVER ? 0 : process->alarm > time + 1000 ? process->alarm - time : 1000;
  struct itimerval earlier = {timeval_of(process->alarm_interval), timeval_of(left)};
  if (!is_alarm) write_memory(t, only_reads ? r->rsi : r->rdx, &earlier, sizeof earlier);
  if (!only_reads) {
    process->alarm_length = nanoseconds_in(wanted.it_value);
    process->alarm = process->alarm_length > 0 ? time + process->alarm_length : NEVER;
    process->alarm_interval = nanoseconds_in(wanted.it_interval);
  }
  skip_system_call(t, r, is_alarm ? (left + SECOND - 1) / SECOND : 0);
}

static void fire_alarm(struct thread *process) {
  process->alarm_length = process->alarm_interval;
  process->alarm = process->alarm_interval > 0 ? now() + process->alarm_interval : NEVER;
  kill(process->id, SIGALRM);
}

/* Registers the timerfd. An absolute deadline includes the clock offset, so the supervisor arms such a timer with a relative time. */
static void note_timer_file(const struct thread *t, struct user_regs_struct *r) {
  int is_known = 0, file = copy_descriptor(t->process, r->rdi);
  EACH_TIMER_FILE(f) is_known |= f->process == t->process && f->number == (int)r->rdi;
  int is_full = timer_file_count == sizeof timer_files / sizeof *timer_files;
  if ((file < 0 && errno != EBADF) || (!is_known && is_full)) note_obstacle(t, "has a timerfd that cannot be adjusted");
  else if (!is_known) timer_files[timer_file_count++] = (struct timer_file){t->process, r->rdi, NEVER};
  struct itimerspec wanted, earlier;
  if (file >= 0 && r->rsi & TFD_TIMER_ABSTIME && read_memory(t, r->rdx, &wanted, sizeof wanted) && nanoseconds_of(wanted.it_value) > 0) {
    char name[32], info[256];
    snprintf(name, sizeof name, "fdinfo/%d", file);
    read_proc(getpid(), name, info, sizeof info);
    int64_t left = nanoseconds_of(wanted.it_value) - now_on(number_after(info, "clockid:"));
    wanted.it_value = timespec_of(left > 0 ? left : 1);
    if (timerfd_settime(file, 0, &wanted, &earlier) == 0) {
      write_memory(t, r->r10, &earlier, sizeof earlier);
      skip_system_call(t, r, 0);
    }
  }
  close(file);
}

/* Reads the deadlines before a step, and forgets the timers that are closed. An expiration that is still unread must not be reset. */
static void read_timer_files(void) {
  for (int i = timer_file_count - 1; i >= 0; i--) {
    struct timer_file *f = &timer_files[i];
    struct itimerspec state;
    int file = copy_descriptor(f->process, f->number);
    if (timerfd_gettime(file, &state) != 0) *f = timer_files[--timer_file_count];
    else if (nanoseconds_of(state.it_value) == 0 || poll(&(struct pollfd){file, POLLIN, 0}, 1, 0) != 0) f->deadline = NEVER;
    else f->deadline = now() + nanoseconds_of(state.it_value);
    close(file);
  }
}

static void move_timer_files(void) {
  EACH_TIMER_FILE(f) {
    if (f->deadline == NEVER) continue;
    struct itimerspec state = {0};
    int file = copy_descriptor(f->process, f->number);
    int64_t left = f->deadline - now();
    timerfd_gettime(file, &state);
    state.it_value = timespec_of(left > 0 ? left : 1);
    timerfd_settime(file, 0, &state, NULL);
    close(file);
  }
}

/* Traces every system call of the process from now on. Interrupts parked threads, because tracing only starts at a thread's next stop. */
static void note_socket_timeout(const struct thread *t) {
  EACH_THREAD(other) {
    if (other->process != t->process || other->reads_with_timeout) continue;
    other->reads_with_timeout = 1;
    if (other != t && may_be_in_call(other, SYS_futex)) ptrace(PTRACE_INTERRUPT, other->id, 0, 0);
  }
}

/* Handles a seccomp stop for a system call that is not in `WAITS`. */
static void note_timer(struct thread *t, struct user_regs_struct *r) {
  long call = r->orig_rax;
  struct itimerspec wanted = {0};
  struct thread *process = find_thread(t->process);
  if (call == SYS_alarm || call == SYS_setitimer || call == SYS_getitimer) emulate_alarm(t, r);
  else if (call == SYS_timerfd_settime) note_timer_file(t, r);
  else if (in_server(t) || !process) return;
  else if (call == SYS_setsockopt && r->rsi == SOL_SOCKET) note_socket_timeout(t);
  else if (call == SYS_io_uring_setup) t->has_io_uring = 1;
  else if (call == SYS_io_uring_enter) process->unsupported_wait = "waits with io_uring";
  else if (call == SYS_futex_waitv) process->unsupported_wait = "waits with futex_waitv";
  // Ruby sets short POSIX timers to deliver its signals.
  else if (call == SYS_timer_settime && read_memory(t, r->rdx, &wanted, sizeof wanted) && wanted.it_value.tv_sec > 0)
    process->unsupported_wait = "waits with timer_settime";
}
