/* A seccomp filter that keeps a process and its children from connecting to anything and from starting programs. */
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>

#if defined(__x86_64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define OWN_ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "only x86-64 and arm64 are supported"
#endif

#define LOAD(field) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, field))
#define SKIP(test, value, if_true, if_false) BPF_JUMP(BPF_JMP | test | BPF_K, value, if_true, if_false)
#define ALLOW BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define DENY BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
#define DENY_CALL(number) SKIP(BPF_JEQ, number, 0, 1), DENY

/* Returns 0, or -1 with errno. */
static int enter_sandbox(void) {
  enum { X32_CALLS = 0x40000000 };
  /* One line for each test and its verdict. */
  /* clang-format off */
  struct sock_filter rules[] = {
      LOAD(arch), SKIP(BPF_JEQ, OWN_ARCHITECTURE, 1, 0), DENY,
      LOAD(nr), SKIP(BPF_JGE, X32_CALLS, 0, 1), DENY,
      DENY_CALL(SYS_execve),
      DENY_CALL(SYS_execveat),
      DENY_CALL(SYS_connect),
      DENY_CALL(SYS_io_uring_setup),
      /* Only Unix stream sockets: a datagram needs no connect. */
      SKIP(BPF_JEQ, SYS_socket, 1, 0), ALLOW,
      LOAD(args[0]), SKIP(BPF_JEQ, AF_UNIX, 1, 0), DENY,
      LOAD(args[1]), BPF_STMT(BPF_ALU | BPF_AND | BPF_K, 0xf), SKIP(BPF_JEQ, SOCK_STREAM, 1, 0), DENY,
      ALLOW,
  };
  /* clang-format on */
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0) return -1;
  return prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter, 0, 0);
}
