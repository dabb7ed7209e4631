/*
 * Runs one server in lock-step with the simulator. It reads an order from stdin, gives turns to the server's processes until all
 * of them wait, and reports on stdout what the server wrote and when it wants to be woken. A Unix socket delivers within write(),
 * so "all of them wait" is exact. When stdin closes, for whatever reason, the server is killed.
 *
 *   conductor LIBRARY USER    USER: the uid and gid of the server, if this runs as root
 *   conductor                 only checks that the kernel has what is needed
 */
#include "world.h"
#include "sandbox.h"
#include <grp.h>
#include <sys/eventfd.h>
#include <sys/personality.h>
#include <sys/resource.h>
#include <sys/un.h>

/* The same lists and layouts are in src/services/simulated-runner/databases/lockstep/conductor.ts. */
enum { START, OPEN, SEND, END, CLOSE, TICK, SIGNAL, STOP, TERMINATE };
enum { DATA, CLOSED, DIALED, BUSY, RESTING, FAILED };
typedef struct {
  int64_t now_us;
  uint32_t kind, id, length, is_internal;
  int64_t wall_offset_us;
} Order;
typedef struct {
  int32_t kind, id;
  int64_t value;
} Report;

enum { MAX_CONNECTIONS = 16384, BUSY_REPORT_MS = 250, MAX_OUTPUT = 256 << 20 };
/* The ids of connections that the server opens. Those that it accepts are counted from 1. */
enum { FIRST_DIALED = 1 << 30 };

typedef struct {
  int id, fd;
  int dialer;      /* of one that the server opened: an index of `processes` */
  int after_queue; /* END or CLOSE, once the queue is written; else 0 */
  char *queue;     /* what the server has not read yet */
  size_t queued, written;
} Connection;

static World *world;
static int server_user, forks_for_connections, is_shutting_down;
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static int pidfds[MAX_PROCESSES];
static Connection connections[MAX_CONNECTIONS];
static int connection_count, dialed_count, dials_fd;
/* What the current order has cost, and the CPU time that it may cost. */
static struct {
  int64_t reported_ms, last_cpu_ms, cpu_ms, idle_ms;
  int64_t output;
} cost;
static int64_t limit_ms;

/* Returns the socket of the next connection that the server has opened, or -1. */
static int receive_dial(Dial *dial) {
  int fd = -1;
  char control[CMSG_SPACE(sizeof fd)];
  struct iovec data = {dial, sizeof *dial};
  struct msghdr message = {.msg_iov = &data, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
  if (recvmsg(dials_fd, &message, MSG_DONTWAIT | MSG_CMSG_CLOEXEC) == sizeof *dial && CMSG_FIRSTHDR(&message))
    memcpy(&fd, CMSG_DATA(CMSG_FIRSTHDR(&message)), sizeof fd);
  return fd;
}

static void stop_server(void) {
  FOR_EACH_PROCESS(p)
    if (p->state == ALIVE) kill(p->real_pid, SIGKILL);
  /* As a subreaper, this process inherits all of them. */
  while (wait(NULL) > 0) continue;
  for (int i = 0; i < world->count; i++) {
    if (pidfds[i] > 0) close(pidfds[i]);
    pidfds[i] = 0;
  }
  for (Connection *c = connections; c < connections + connection_count; c++) {
    close(c->fd);
    free(c->queue);
  }
  for (int fd; (fd = receive_dial(&(Dial){0})) >= 0;) close(fd);
  world->count = connection_count = dialed_count = 0;
}

static void quit(const char *failed_call) {
  if (failed_call) perror(failed_call);
  if (world) stop_server();
  _exit(failed_call != NULL);
}

static void report(int kind, int id, int64_t value) {
  fwrite(&(Report){kind, id, value}, sizeof(Report), 1, stdout);
  if (kind >= BUSY && fflush(stdout) != 0) quit(NULL);
}

/* ---- Turns ---- */

static int64_t read_ms(clockid_t clock) {
  struct timespec time = {0};
  clock_gettime(clock, &time);
  return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

/* Gives up on an order by the server's CPU time, so that a busy machine changes no verdict. */
static void watch_cost(void) {
  int64_t now_ms = read_ms(CLOCK_MONOTONIC), cpu_ms = 0;
  if (now_ms - cost.reported_ms < BUSY_REPORT_MS) return;
  clockid_t clock;
  FOR_EACH_PROCESS(p)
    if (p->state == ALIVE && clock_getcpuclockid(p->real_pid, &clock) == 0) cpu_ms += read_ms(clock);
  if (cost.last_cpu_ms > 0 && cpu_ms > cost.last_cpu_ms) cost.cpu_ms += cpu_ms - cost.last_cpu_ms;
  cost.idle_ms = cpu_ms == cost.last_cpu_ms ? cost.idle_ms + BUSY_REPORT_MS : 0;
  cost.last_cpu_ms = cpu_ms;
  cost.reported_ms = now_ms;
  if (cost.cpu_ms > limit_ms || cost.idle_ms > limit_ms + 30000) world->failure = ENDLESS;
  report(BUSY, 0, 0);
}

static void note_exit(Process *p) {
  int index = p - world->processes;
  close(pidfds[index]);
  pidfds[index] = 0;
  p->state = EXITED;
  if (index == 0) world->failure = SERVER_ENDED;
  /* The kernel wakes the pidfd before it sends SIGCHLD, both under a lock for which waitid waits. */
  waitid(P_ALL, 0, &(siginfo_t){0}, WEXITED | WNOHANG | WNOWAIT);
  world->processes[p->parent].signals |= 1ULL << SIGCHLD;
  world->processes[p->parent].runnable = 1;
}

static void give_turn(Process *p) {
  int *pidfd = &pidfds[p - world->processes];
  if (*pidfd == 0 && (*pidfd = syscall(SYS_pidfd_open, p->real_pid, 0)) < 0) quit("pidfd_open");
  p->runnable = p->is_new = 0;
  __atomic_store_n(&p->has_turn, 1, __ATOMIC_SEQ_CST);
  syscall(SYS_futex, &p->has_turn, FUTEX_WAKE, 1, 0, 0, 0);
  for (int over = 0; !over && !world->failure; watch_cost()) {
    struct pollfd events[] = {{TURN_OVER_FD, POLLIN, 0}, {*pidfd, POLLIN, 0}, {STDIN_FILENO, 0, 0}};
    over = poll(events, 3, BUSY_REPORT_MS) > 0;
    if (events[2].revents) quit(NULL);
    if (events[0].revents) eventfd_read(TURN_OVER_FD, &(eventfd_t){0});
    else if (events[1].revents) note_exit(p);
  }
}

/* ---- Connections ---- */

static void wake_reader(const Connection *c) {
  int found = 0;
  if (forks_for_connections)
    FOR_EACH_PROCESS(p)
      if (p->state == ALIVE && p->connection == c->id) found = p->runnable = 1;
  if (!found) world->processes[c->dialer].runnable = 1;
}

/* Writes what the socket takes. Returns whether the server has something new to see. */
static int write_queue(Connection *c) {
  ssize_t length = c->written < c->queued ? write(c->fd, c->queue + c->written, c->queued - c->written) : 0;
  if (length < 0 && errno == EAGAIN) return 0;
  c->written = length < 0 ? c->queued : c->written + length;
  if (c->written < c->queued) return 1;
  c->written = c->queued = 0;
  int ending = c->after_queue;
  c->after_queue = 0;
  if (ending) shutdown(c->fd, ending == END ? SHUT_WR : SHUT_RDWR);
  return length > 0 || ending;
}

/* Reports what the server wrote. Returns whether it may have been waiting for room to write more. */
static int read_output(Connection *c) {
  static char bytes[1 << 16];
  ssize_t length, total = 0;
  while ((length = read(c->fd, bytes, sizeof bytes)) > 0) {
    report(DATA, c->id, length);
    fwrite(bytes, 1, length, stdout);
    total += length;
  }
  if ((cost.output += total) > MAX_OUTPUT) world->failure = ENDLESS;
  if (length < 0 && errno == EAGAIN) return total >= 256; /* Less cannot fill a socket, even byte by byte. */
  report(CLOSED, c->id, 0);
  close(c->fd);
  free(c->queue);
  c->fd = -1;
  return 0;
}

static void take_dialed(void) {
  Dial dial;
  for (int fd; (fd = receive_dial(&dial)) >= 0;) {
    if (connection_count == MAX_CONNECTIONS || fcntl(fd, F_SETFL, O_NONBLOCK) != 0) quit("dial");
    int id = FIRST_DIALED + dialed_count++;
    connections[connection_count++] = (Connection){.id = id, .fd = fd, .dialer = dial.process % MAX_PROCESSES};
    report(DIALED, id, (int64_t)dial.address << 16 | (dial.port & 0xffff));
  }
}

/* Moves bytes in both directions. Returns whether that may let the server go on. */
static int exchange(void) {
  static struct pollfd events[MAX_CONNECTIONS];
  int progress = 0, kept = 0;
  if (world->may_dial) take_dialed();
  for (int i = 0; i < connection_count; i++) events[i] = (struct pollfd){connections[i].fd, POLLIN, 0};
  poll(events, connection_count, 0);
  for (int i = 0; i < connection_count; i++) {
    Connection *c = &connections[i];
    int changed = events[i].revents && read_output(c);
    if (c->fd < 0) continue;
    if (write_queue(c) || changed) {
      wake_reader(c);
      progress = 1;
    }
    connections[kept++] = *c;
  }
  connection_count = kept;
  return progress;
}

static void open_connection(int id) {
  int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0 || connection_count == MAX_CONNECTIONS) quit("socket");
  if (connect(fd, (struct sockaddr *)&address, sizeof address) != 0) {
    /* A server that shuts down may have closed its socket. */
    if (!is_shutting_down) quit("connect");
    close(fd);
    return report(CLOSED, id, 0);
  }
  connections[connection_count++] = (Connection){.id = id, .fd = fd};
  world->processes[0].runnable = 1;
}

static void pass_on(const Order *order, const char *data) {
  for (Connection *c = connections; c < connections + connection_count; c++) {
    if (c->id != (int)order->id) continue;
    if (order->kind != SEND) c->after_queue = order->kind;
    else if ((c->queue = realloc(c->queue, c->queued + order->length + 1))) memcpy(c->queue + c->queued, data, order->length);
    else quit("realloc");
    c->queued += order->length;
    if (write_queue(c)) wake_reader(c);
  }
}

/* ---- Orders ---- */

/*
 * The seed chooses among the processes that can run. New ones come first: the leader of a parallel index build spins, without any
 * call that would end its turn, until the workers that were forked for it have attached.
 */
static Process *choose_process(void) {
  Process *ready[MAX_PROCESSES];
  int count = 0;
  FOR_EACH_PROCESS(p) {
    if (p->state != ALIVE) continue;
    if (p->is_new) return p;
    if (p->runnable || p->wake_us <= world->now_us) ready[count++] = p;
  }
  return count == 0 ? NULL : ready[count > 1 ? draw(world) % count : 0];
}

/* Runs the server until all of its processes wait. Returns the connection of the last one. */
static int settle(void) {
  int connection = 0;
  while (!world->failure) {
    Process *next = choose_process();
    if (next) {
      connection = next->connection;
      give_turn(next);
    } else if (!exchange()) break;
  }
  return connection;
}

static void become_server(const char *log, char **command) {
  char preload[64];
  pid_t conductor = getppid();
  int output = open(log, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0600);
  dup2(open(access(".standard-input", R_OK) == 0 ? ".standard-input" : "/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
  dup2(output, STDOUT_FILENO);
  dup2(output, STDERR_FILENO);
  for (int number = 1; number < 32; number++) signal(number, SIG_DFL);
  setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
  personality(ADDR_NO_RANDOMIZE); /* Lua shows addresses. Containers may forbid this. */
  if (getuid() != 0 || (setgroups(0, NULL) == 0 && setgid(server_user) == 0 && setuid(server_user) == 0)) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* By its descriptor, because the server's user may not be allowed into the cache folder. */
    snprintf(preload, sizeof preload, "LD_PRELOAD=/proc/self/fd/%d", LIBRARY_FD);
    if (getppid() == conductor) execve(command[0], command, (char *[]){preload, "TZ=UTC", "LC_ALL=C", NULL});
  }
  perror(command[0]);
  _exit(1);
}

/* `text` holds words that end in a zero byte: the limit in ms, `may_dial`, the folder, the socket, the log file, and the command. */
static void start_server(uint32_t seed, char *text, size_t length) {
  char *words[512] = {0};
  for (size_t count = 0, at = 0; at < length && count < 511; at += strlen(text + at) + 1) words[count++] = text + at;
  limit_ms = atoll(words[0]);
  world->may_dial = atoi(words[1]);
  if (chdir(words[2]) != 0) quit(words[2]);
  snprintf(address.sun_path, sizeof address.sun_path, "%s", words[3]);
  eventfd_read(TURN_OVER_FD, &(eventfd_t){0}); /* A killed server may have left a signal. */
  world->random = seed;
  world->listens = world->booted = world->forks = world->accepted = forks_for_connections = is_shutting_down = 0;
  world->count = 1;
  world->processes[0] = (Process){.state = ALIVE, .pid = FIRST_PID, .runnable = 1};
  pid_t pid = fork();
  if (pid == 0) become_server(words[4], words + 5);
  if (pid < 0) world->count = 0, quit("fork");
  world->processes[0].real_pid = pid;
  settle();
  world->booted = 1;
  forks_for_connections = world->forks > 0;
}

/* Sends SIGTERM to the process that was forked for a connection, as pg_terminate_backend does. */
static void terminate_backend(int connection) {
  Process *backend = NULL;
  FOR_EACH_PROCESS(p)
    if (p->state == ALIVE && p->connection == connection && (!backend || p->pid < backend->pid)) backend = p;
  if (!backend) return;
  backend->signals |= 1ULL << SIGTERM;
  backend->runnable = 1;
}

static void carry_out(const Order *order, char *data) {
  memset(&cost, 0, sizeof cost);
  cost.reported_ms = read_ms(CLOCK_MONOTONIC);
  world->now_us = order->now_us;
  world->wall_offset_us = order->wall_offset_us;
  world->is_internal = order->is_internal;
  world->failure = NO_FAILURE;
  if (order->kind == START || order->kind == STOP) stop_server();
  if (order->kind == START) start_server(order->id, data, order->length);
  else if (order->kind == OPEN) open_connection(order->id);
  else if (order->kind == SEND || order->kind == END || order->kind == CLOSE) pass_on(order, data);
  else if (order->kind == TERMINATE) terminate_backend(order->id);
  else if (order->kind == SIGNAL) {
    is_shutting_down = 1;
    world->processes[0].signals |= 1ULL << order->id;
    world->processes[0].runnable = 1;
  }
  int connection = settle();
  enum Failure failure = world->failure;
  if (failure) {
    stop_server();
    report(FAILED, connection, failure);
    return;
  }
  int64_t wake_us = NEVER;
  FOR_EACH_PROCESS(p)
    if (p->state == ALIVE && p->wake_us < wake_us) wake_us = p->wake_us;
  report(RESTING, world->listens, wake_us == NEVER ? -1 : wake_us - world->now_us);
}

static void keep_as(int fd, int target, const char *what) {
  if (fd < 0 || dup2(fd, target) < 0) quit(what);
  close(fd);
}

int main(int count, char **arguments) {
  if (count < 3) {
    if (syscall(SYS_pidfd_open, getpid(), 0) < 0) quit("pidfd_open (Linux 5.3)");
    if (access("/proc/self/fd", R_OK) != 0) quit("/proc");
    quit(enter_sandbox() != 0 ? "seccomp" : NULL);
  }
  server_user = atoi(arguments[2]);
  signal(SIGPIPE, SIG_IGN);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  keep_as(open(arguments[1], O_RDONLY), LIBRARY_FD, arguments[1]);
  keep_as(eventfd(0, EFD_NONBLOCK), TURN_OVER_FD, "eventfd");
  int dials[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, dials) != 0) quit("socketpair");
  dials_fd = dials[0];
  keep_as(dials[1], DIAL_FD, "dials");
  keep_as(memfd_create("world", 0), WORLD_FD, "memfd_create");
  if (ftruncate(WORLD_FD, sizeof *world) != 0) quit("ftruncate");
  World *shared = mmap(NULL, sizeof *world, PROT_READ | PROT_WRITE, MAP_SHARED, WORLD_FD, 0);
  if (shared == MAP_FAILED) quit("mmap");
  world = shared;

  for (Order order; fread(&order, sizeof order, 1, stdin) == 1;) {
    char *data = malloc(order.length + 1);
    if (!data || fread(data, 1, order.length, stdin) != order.length) break;
    carry_out(&order, data);
    free(data);
  }
  quit(NULL);
}
