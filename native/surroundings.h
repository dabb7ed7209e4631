/* Part of both preloaded libraries: the clock, the randomness and the files that a server sees, and what it may not do. */
#include <netdb.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/time.h>

/* Each library defines these. */
static void note_clock_read(void);
static const char *fixed_text_of(const char *path);

/* ---- Time. No dlsym here: jemalloc reads the clock before the loader is ready. ---- */

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (!takes_turns) return syscall(SYS_clock_gettime, clock, time);
  note_clock_read();
  int64_t us = world->now_us + offset_of_clock(world, clock);
  *time = (struct timespec){us / 1000000, us % 1000000 * 1000};
  return 0;
}

int gettimeofday(struct timeval *time, IGNORED void *zone) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
  return 0;
}

time_t time(time_t *seconds) {
  struct timespec now;
  clock_gettime(CLOCK_REALTIME, &now);
  if (seconds) *seconds = now.tv_sec;
  return now.tv_sec;
}

int getrusage(IGNORED __rusage_who_t who, struct rusage *usage) {
  memset(usage, 0, sizeof *usage);
  return 0;
}

/* ---- Randomness: of the kernel, of OpenSSL (PostgreSQL), and of libuuid (uuid-ossp) ---- */

ssize_t getrandom(void *bytes, size_t length, unsigned flags) {
  if (!takes_turns) return syscall(SYS_getrandom, bytes, length, flags);
  for (size_t i = 0; i < length; i++) ((unsigned char *)bytes)[i] = draw(world);
  return length;
}

int getentropy(void *bytes, size_t length) { return getrandom(bytes, length, 0) < 0 ? -1 : 0; }
int RAND_bytes(unsigned char *bytes, int length) { return getrandom(bytes, length, 0) == length; }
int RAND_status(void) { return 1; }
int RAND_poll(void) { return 1; }

static int is_random_device(const char *path) { return takes_turns && (!strcmp(path, "/dev/urandom") || !strcmp(path, "/dev/random")); }

/* A file in memory stands for the device, and this mode marks it. What is read beyond its end is drawn then. */
enum { RANDOM_MODE = 0401 };

static int open_random_device(void) {
  char bytes[4096];
  int fd = memfd_create("random", MFD_CLOEXEC);
  return fchmod(fd, RANDOM_MODE) < 0 || pwrite(fd, bytes, getrandom(bytes, sizeof bytes, 0), 0) < 0 ? -1 : fd;
}

static int is_random_file(int fd) {
  struct stat file;
  return fstat(fd, &file) == 0 && (file.st_mode & 0777) == RANDOM_MODE && file.st_nlink == 0;
}

static ssize_t read_file(int fd, void *bytes, size_t length) {
  ssize_t got = syscall(SYS_read, fd, bytes, length);
  return got == 0 && is_random_file(fd) ? getrandom(bytes, length, 0) : got;
}

size_t fread(void *bytes, size_t size, size_t count, FILE *file) {
  size_t got = REAL(fread)(bytes, size, count, file);
  if (got == count || !is_random_file(fileno(file))) return got;
  clearerr(file);
  return getrandom((char *)bytes + got * size, (count - got) * size, 0), count;
}

int open(const char *path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  int mode = va_arg(rest, int); /* The kernel ignores it unless a file is created. */
  va_end(rest);
  return is_random_device(path) ? open_random_device() : syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

int open64(const char *path, int flags, ...) __attribute__((alias("open")));

static FILE *open_text(const char *text) {
  int fd = memfd_create("text", MFD_CLOEXEC);
  return pwrite(fd, text, strlen(text), 0) < 0 ? NULL : fdopen(fd, "r");
}

FILE *fopen(const char *path, const char *mode) {
  const char *text = fixed_text_of(path);
  if (text) return open_text(text);
  /* A server that finds there that the processor's clock is steady reads it directly, and not the simulated one. */
  if (!strcmp(path, "/proc/cpuinfo") || strstr(path, "/system/clocksource/")) return errno = ENOENT, NULL;
  return is_random_device(path) ? fdopen(open_random_device(), "r") : REAL(fopen)(path, mode);
}

FILE *fopen64(const char *path, const char *mode) { return fopen(path, mode); }

void uuid_generate_random(unsigned char uuid[16]) {
  getrandom(uuid, 16, 0);
  uuid[6] = (uuid[6] & 0x0f) | 0x40;
  uuid[8] = (uuid[8] & 0x3f) | 0x80;
}

/* Version 1 (RFC 9562, 5.1): tenths of microseconds since 1582, and a random node. */
void uuid_generate_time(unsigned char uuid[16]) {
  static const int shifts[8] = {24, 16, 8, 0, 40, 32, 56, 48};
  uint64_t stamp = ((world->now_us + world->wall_offset_us) * 10 + 0x01b21dd213814000) | 1ULL << 60;
  uuid_generate_random(uuid);
  for (int i = 0; i < 8; i++) uuid[i] = stamp >> shifts[i];
}

/* ---- Files and sockets ---- */

/* The files need not survive the real machine. */
int fsync(IGNORED int fd) { return 0; }
int sync_file_range(IGNORED int fd, IGNORED off64_t offset, IGNORED off64_t length, IGNORED unsigned flags) { return 0; }

/* Writing through a mapping need not change a file's date, by which the next run tells what to restore. */
void *mmap(void *address, size_t length, int protection, int flags, int fd, off_t offset) {
  if (fd >= 0 && flags & MAP_SHARED) syscall(SYS_utimensat, fd, NULL, NULL, 0);
  return (void *)syscall(SYS_mmap, address, length, protection, flags, fd, offset);
}

void *mmap64(void *address, size_t length, int protection, int flags, int fd, off64_t offset) __attribute__((alias("mmap")));

pid_t getpid(void) { return self ? self->pid : syscall(SYS_getpid); }

int listen(int fd, int backlog) {
  world->listens = 1;
  return REAL(listen)(fd, backlog);
}

/* ---- The sandbox denies these anyway. Here they also end the run, so that no service can take the error for an answer. ---- */

static int refuse(enum Failure failure) {
  if (world && world->booted) world->failure = failure;
  return errno = EPERM, -1;
}

int execve(IGNORED const char *path, IGNORED char *const arguments[], IGNORED char *const environment[]) { return refuse(STARTS_PROGRAM); }
int system(IGNORED const char *command) { return refuse(STARTS_PROGRAM); }
FILE *popen(IGNORED const char *command, IGNORED const char *mode) { return refuse(STARTS_PROGRAM), NULL; }
