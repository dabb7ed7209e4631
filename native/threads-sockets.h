/*
 * Part of threads.c: waiting for descriptors, and TCP. A member of a MongoDB replica set must find its own name among the addresses
 * that it listens on, so a Unix socket poses as a TCP socket. The host NAME-N has the address 10.255.0.N, and NAME 10.255.0.1.
 * A name with a dot gets 10.255.0.0, which is no member.
 */
#include <arpa/inet.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/un.h>

/* ---- Waiting ---- */

static int poll_until(struct pollfd *fds, nfds_t count, int64_t end_us) {
  for (;;) {
    int ready = syscall(SYS_ppoll, fds, count, &(struct timespec){0}, NULL, 0);
    if (ready != 0 || world->now_us >= end_us) return ready;
    wait_for((Wait){.fds = fds, .fd_count = count}, end_us);
  }
}

static int64_t after_ms(int ms) { return ms < 0 ? NEVER : world->now_us + ms * 1000LL; }

int poll(struct pollfd *fds, nfds_t count, int ms) { return poll_until(fds, count, after_ms(ms)); }
int __poll_chk(struct pollfd *fds, nfds_t count, int ms, IGNORED size_t size) { return poll(fds, count, ms); }
int ppoll(struct pollfd *fds, nfds_t count, const struct timespec *time, IGNORED const sigset_t *mask) {
  return poll_until(fds, count, after_us(time));
}
int __ppoll_chk(struct pollfd *fds, nfds_t count, const struct timespec *time, const sigset_t *mask, IGNORED size_t size) {
  return ppoll(fds, count, time, mask);
}

int epoll_wait(int fd, struct epoll_event *events, int count, int ms) {
  for (int64_t end_us = after_ms(ms);;) {
    int ready = REAL(epoll_wait)(fd, events, count, 0);
    if (ready != 0 || world->now_us >= end_us) return ready;
    wait_for((Wait){.fds = &(struct pollfd){.fd = fd, .events = POLLIN}, .fd_count = 1}, end_us);
  }
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  struct pollfd fds[FD_SETSIZE];
  int used = 0;
  for (int fd = 0; fd < count && fd < FD_SETSIZE; fd++) {
    short events = (reads && FD_ISSET(fd, reads) ? POLLIN : 0) | (writes && FD_ISSET(fd, writes) ? POLLOUT : 0);
    if (events) fds[used++] = (struct pollfd){.fd = fd, .events = events};
  }
  poll_until(fds, used, timeout ? world->now_us + timeout->tv_sec * 1000000LL + timeout->tv_usec : NEVER);
  return REAL(select)(count, reads, writes, errors, &(struct timeval){0});
}

/* After a call has failed: waits if it would have blocked, and returns whether to repeat it. */
static int await_socket(int fd, short event, int flags) {
  if (errno != EAGAIN || flags & MSG_DONTWAIT || fcntl(fd, F_GETFL) & O_NONBLOCK) return 0;
  struct timeval limit = {0};
  syscall(SYS_getsockopt, fd, SOL_SOCKET, event == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &limit, &(socklen_t){sizeof limit});
  int64_t limit_us = limit.tv_sec * 1000000LL + limit.tv_usec;
  int ready = poll_until(&(struct pollfd){.fd = fd, .events = event}, 1, limit_us > 0 ? world->now_us + limit_us : NEVER);
  if (ready == 0) errno = EAGAIN;
  return ready > 0;
}

#define RETURN_WHEN_DONE(event, call)                                  \
  for (ssize_t result;;) {                                             \
    if ((result = (call)) > 0 && event == POLLIN) note_request();      \
    if (result >= 0 || !await_socket(fd, event, flags)) return result; \
  }

ssize_t recv(int fd, void *bytes, size_t length, int flags) {
  RETURN_WHEN_DONE(POLLIN, REAL(recv)(fd, bytes, length, flags | MSG_DONTWAIT));
}
ssize_t recvmsg(int fd, struct msghdr *message, int flags) { RETURN_WHEN_DONE(POLLIN, REAL(recvmsg)(fd, message, flags | MSG_DONTWAIT)); }
ssize_t send(int fd, const void *bytes, size_t length, int flags) {
  RETURN_WHEN_DONE(POLLOUT, REAL(send)(fd, bytes, length, flags | MSG_DONTWAIT));
}
ssize_t sendmsg(int fd, const struct msghdr *message, int flags) {
  RETURN_WHEN_DONE(POLLOUT, REAL(sendmsg)(fd, message, flags | MSG_DONTWAIT));
}

static void await_input(int fd) {
  struct pollfd input = {.fd = fd, .events = POLLIN};
  if (takes_turns && fd >= 0 && poll(&input, 1, 0) == 0 && !(fcntl(fd, F_GETFL) & O_NONBLOCK)) poll(&input, 1, -1);
}

ssize_t read(int fd, void *bytes, size_t length) { return await_input(fd), read_file(fd, bytes, length); }

int eventfd_read(int fd, uint64_t *value) { return read(fd, value, sizeof *value) == sizeof *value ? 0 : -1; }

/* ---- TCP ---- */

enum { HOST_NETWORK = 0x0aff0000, CLIENT_NETWORK = 0x0afe0000, FIRST_CLIENT_PORT = 32768 };

/* Its port is 0 in a server that listens on a Unix socket. */
static struct sockaddr_in own_address;

/* Only Unix stream sockets get through the sandbox. */
int socket(int domain, int type, int protocol) {
  return syscall(SYS_socket, domain == AF_INET ? AF_UNIX : domain, type, domain == AF_INET ? 0 : protocol);
}

int bind(int fd, __CONST_SOCKADDR_ARG address, socklen_t length) {
  static const struct sockaddr_un path = {AF_UNIX, "tcp.sock"};
  if (address.__sockaddr__->sa_family != AF_INET) return syscall(SYS_bind, fd, address.__sockaddr__, length);
  own_address = *address.__sockaddr_in__;
  unlink(path.sun_path);
  return syscall(SYS_bind, fd, &path, sizeof path);
}

static int tell_address(struct sockaddr_in known, struct sockaddr *address, socklen_t *length) {
  if (address) memcpy(address, &known, *length < sizeof known ? *length : sizeof known), *length = sizeof known;
  return 0;
}

int getsockname(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  return own_address.sin_port ? tell_address(own_address, address.__sockaddr__, length)
                              : syscall(SYS_getsockname, fd, address.__sockaddr__, length);
}

int getpeername(int fd, __SOCKADDR_ARG address, socklen_t *length) {
  struct sockaddr_in client = {.sin_family = AF_INET, .sin_port = htons(FIRST_CLIENT_PORT + fd), .sin_addr = {htonl(CLIENT_NETWORK + 1)}};
  return own_address.sin_port ? tell_address(client, address.__sockaddr__, length)
                              : syscall(SYS_getpeername, fd, address.__sockaddr__, length);
}

int accept4(int fd, __SOCKADDR_ARG address, socklen_t *length, int flags) {
  await_input(fd);
  int accepted = syscall(SYS_accept4, fd, NULL, NULL, flags);
  if (accepted >= 0 && address.__sockaddr__) getpeername(accepted, address, length);
  return accepted;
}

int accept(int fd, __SOCKADDR_ARG address, socklen_t *length) { return accept4(fd, address, length, 0); }

int setsockopt(int fd, int level, int name, const void *value, socklen_t length) {
  return level == SOL_SOCKET ? syscall(SYS_setsockopt, fd, level, name, value, length) : 0;
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *length) {
  return level == SOL_SOCKET ? syscall(SYS_getsockopt, fd, level, name, value, length) : (memset(value, 0, *length), 0);
}

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
  struct addrinfo numeric = {.ai_flags = AI_NUMERICHOST, .ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
  int error = REAL(getaddrinfo)(host, service, &numeric, found);
  if (error == 0 || !host || (hints && hints->ai_flags & AI_NUMERICHOST)) return error;
  const char *suffix = strrchr(host, '-');
  int number = strchr(host, '.') ? 0 : suffix ? atoi(suffix + 1) & 0xff : 1;
  char address[INET_ADDRSTRLEN];
  inet_ntop(AF_INET, &(struct in_addr){htonl(HOST_NETWORK + number)}, address, sizeof address);
  return REAL(getaddrinfo)(address, service, &numeric, found);
}

/* ---- Connections to the other members of a replica set ---- */

#include "dialing.h"

/* MongoDB adds a socket to epoll before it connects. `dial` replaces the socket, so the new one has to be added again. */
static struct {
  int epoll_fd;
  struct epoll_event event;
} registrations[MAX_WATCHED];

int epoll_ctl(int epoll_fd, int operation, int fd, struct epoll_event *event) {
  if (operation != EPOLL_CTL_DEL && fd >= 0 && fd < MAX_WATCHED) {
    registrations[fd].epoll_fd = epoll_fd;
    registrations[fd].event = *event;
  }
  return syscall(SYS_epoll_ctl, epoll_fd, operation, fd, event);
}

static int is_own(const struct sockaddr_in *address) {
  return address->sin_family == AF_INET && address->sin_port == own_address.sin_port &&
         address->sin_addr.s_addr == own_address.sin_addr.s_addr;
}

int connect(int fd, __CONST_SOCKADDR_ARG address, IGNORED socklen_t length) {
  /* MongoDB 8.0 monitors its set even as the only member, and works without that. */
  if (!world->may_dial && is_own(address.__sockaddr_in__)) return errno = ECONNREFUSED, -1;
  if (!world->may_dial || address.__sockaddr__->sa_family != AF_INET) return refuse(CONNECTS_OUT);
  if (fd < 0 || fd >= MAX_WATCHED) return errno = EMFILE, -1;
  int was_registered = epoll_ctl(registrations[fd].epoll_fd, EPOLL_CTL_DEL, fd, NULL) == 0;
  if (dial(fd, address.__sockaddr_in__) != 0) return -1;
  return was_registered ? epoll_ctl(registrations[fd].epoll_fd, EPOLL_CTL_ADD, fd, &registrations[fd].event) : 0;
}
