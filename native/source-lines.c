/*
 * Preloaded into real services. While the file `switch/on` exists beside this library, each write of PHP, Ruby, a JVM or Rust to a
 * socket appends the stack of its thread to `writes.jsonl` (see src/services/real-runner/sources/write-log.ts). So it knows no driver.
 * It finds the functions of each runtime by their exported names, and needs no headers. A runtime that lacks one gets no lines.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <execinfo.h>
#include <fcntl.h>
#include <limits.h>
#include <link.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { TRACED_BYTES = 400, MOST_FRAMES = 200, SHORTEST_MESSAGE = 4 };

/* Declares a function of the runtime, and returns `missing` if this process lacks it. */
#define IMPORT(missing, result, name, ...)                  \
  result (*name)(__VA_ARGS__) = dlsym(RTLD_DEFAULT, #name); \
  if (!name) return missing
#define FIND_NEXT(name)          \
  static __typeof__(name) *next; \
  if (!next) next = dlsym(RTLD_NEXT, #name)

static char marker[PATH_MAX], log_path[PATH_MAX];

/* Writes the inside of a JSON string, with one character for each byte. */
static void put_bytes(FILE *out, const void *data, size_t size) {
  for (const unsigned char *byte = data; size > 0; byte++, size--) {
    if (*byte < ' ' || *byte > '~' || *byte == '"' || *byte == '\\') fprintf(out, "\\u%04x", *byte);
    else putc_unlocked(*byte, out);
  }
}

static void put_text(FILE *out, const char *text) { put_bytes(out, text, strlen(text)); }

/* The layouts are those of PHP 7 and 8. */
static bool put_php_stack(FILE *out) {
  typedef struct {
    uint32_t header[2];
    size_t hash, length;
    char text[];
  } string;
  typedef struct {
    union {
      void *array;
      string *string;
      long number;
      double real;
    };
    uint32_t type[2];
  } zval;
  enum { IGNORE_ARGUMENTS = 2 };
  IMPORT(false, bool, zend_is_executing, void);
  IMPORT(false, void, zend_fetch_debug_backtrace, zval *, int, int, int);
  IMPORT(false, zval *, zend_hash_index_find, void *, size_t);
  IMPORT(false, zval *, zend_hash_str_find, void *, const char *, size_t);
  IMPORT(false, void, zval_ptr_dtor, zval *);
  void *(*thread_state)(void) = dlsym(RTLD_DEFAULT, "tsrm_get_ls_cache");
  bool is_php_thread = thread_state ? thread_state() != NULL : syscall(SYS_gettid) == getpid();
  if (!is_php_thread || !zend_is_executing()) return false;
  zval stack, *frame;
  zend_fetch_debug_backtrace(&stack, 0, IGNORE_ARGUMENTS, MOST_FRAMES);
  for (size_t i = 0; (frame = zend_hash_index_find(stack.array, i)); i++) {
    zval *file = zend_hash_str_find(frame->array, "file", 4), *line = zend_hash_str_find(frame->array, "line", 4);
    if (!file || !line) continue;
    put_text(out, file->string->text);
    fprintf(out, ":%ld\\n", line->number);
  }
  zval_ptr_dtor(&stack);
  return true;
}

/* Needs Ruby's global lock. Returns NULL without a stack. */
static void *put_ruby_frames(void *out) {
  enum { LARGEST_NIL = 8 };
  IMPORT(NULL, int, rb_during_gc, void);
  IMPORT(NULL, uintptr_t, rb_make_backtrace, void);
  IMPORT(NULL, uintptr_t, rb_ary_entry, uintptr_t, long);
  IMPORT(NULL, char *, rb_string_value_ptr, volatile uintptr_t *);
  /* The collector closes connections, and nothing may be allocated then. */
  if (rb_during_gc()) return NULL;
  volatile uintptr_t stack = rb_make_backtrace(), frame;
  for (long i = 0; i < MOST_FRAMES && (frame = rb_ary_entry(stack, i)) > LARGEST_NIL; i++) {
    put_text(out, rb_string_value_ptr(&frame));
    put_text(out, "\n");
  }
  return out;
}

static bool put_ruby_stack(FILE *out) {
  IMPORT(false, int, ruby_native_thread_p, void);
  IMPORT(false, int, ruby_thread_has_gvl_p, void);
  IMPORT(false, void *, rb_thread_call_with_gvl, void *(*)(void *), void *);
  return ruby_native_thread_p() && (ruby_thread_has_gvl_p() ? put_ruby_frames(out) : rb_thread_call_with_gvl(put_ruby_frames, out));
}

/* Positions in the function tables of the JNI specification. */
enum { GET_ENV = 6, FIND_CLASS = 6, CLEAR_EXCEPTION = 17, PUSH_FRAME = 19, POP_FRAME = 20, NEW_OBJECT = 28, GET_METHOD = 33, CALL = 34 };
enum { GET_STATIC_METHOD = 113, CALL_STATIC = 114, GET_CHARS = 169, RELEASE_CHARS = 170, HAS_EXCEPTION = 228, JNI_1_6 = 0x10006 };
#define JNI(object, index, result, ...) ((result(*)(void *, ##__VA_ARGS__))(*(void ***)object)[index])
/* Calls a function whose arguments and result are pointers, unless an earlier call has thrown. */
#define TRY(index, ...) JNI(env, HAS_EXCEPTION, bool)(env) ? NULL : JNI(env, index, void *, void *, ...)(env, __VA_ARGS__)

/* Writes `Arrays.toString(new Throwable().getStackTrace())`. */
static bool put_java_stack(FILE *out) {
  IMPORT(false, int, JNI_GetCreatedJavaVMs, void **, int, int *);
  void *vm, *env;
  int count;
  if (JNI_GetCreatedJavaVMs(&vm, 1, &count) != 0 || count == 0 || JNI(vm, GET_ENV, int, void **, int)(vm, &env, JNI_1_6) != 0) return false;
  if (JNI(env, HAS_EXCEPTION, bool)(env) || JNI(env, PUSH_FRAME, int, int)(env, 8) != 0) return false;
  void *throwable = TRY(FIND_CLASS, "java/lang/Throwable"), *arrays = TRY(FIND_CLASS, "java/util/Arrays");
  void *create = TRY(GET_METHOD, throwable, "<init>", "()V");
  void *get_stack = TRY(GET_METHOD, throwable, "getStackTrace", "()[Ljava/lang/StackTraceElement;");
  void *to_string = TRY(GET_STATIC_METHOD, arrays, "toString", "([Ljava/lang/Object;)Ljava/lang/String;");
  void *here = TRY(NEW_OBJECT, throwable, create), *stack = TRY(CALL, here, get_stack);
  void *string = TRY(CALL_STATIC, arrays, to_string, stack), *text = TRY(GET_CHARS, string, NULL);
  if (text) {
    put_text(out, text);
    JNI(env, RELEASE_CHARS, void, void *, void *)(env, string, text);
  }
  JNI(env, CLEAR_EXCEPTION, void)(env);
  JNI(env, POP_FRAME, void *, void *)(env, NULL);
  return true;
}

/* Looks for the symbol of Rust's startup function, which calls `main`. A program that only links a Rust library lacks that symbol. */
static bool is_rust_program(void) {
  static const char NAME[] = "lang_start_internal";
  int file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
  if (file < 0) return false;
  size_t size = lseek(file, 0, SEEK_END);
  char *image = mmap(NULL, size, PROT_READ, MAP_PRIVATE, file, 0);
  close(file);
  if (image == MAP_FAILED) return false;
  const ElfW(Ehdr) *header = (void *)image;
  const ElfW(Shdr) *sections = (void *)(image + header->e_shoff);
  bool is_rust = false, has_sections = header->e_shoff + header->e_shnum * sizeof *sections <= size;
  for (int i = 0; has_sections && i < header->e_shnum; i++)
    if (sections[i].sh_type == SHT_STRTAB && memmem(image + sections[i].sh_offset, sections[i].sh_size, NAME, sizeof NAME - 1))
      is_rust = true;
  munmap(image, size);
  return is_rust;
}

/* Writes the path of the executable, and the call addresses on the stack. An async function is on the stack while it is polled. */
static bool put_rust_stack(FILE *out) {
  static enum { UNKNOWN, RUST, OTHER } language;
  if (language == UNKNOWN) language = is_rust_program() ? RUST : OTHER;
  if (language == OTHER) return false;
  char path[PATH_MAX];
  void *returns[MOST_FRAMES];
  ssize_t length = readlink("/proc/self/exe", path, sizeof path);
  if (length < 0) return false;
  put_bytes(out, path, length);
  for (int i = 0, count = backtrace(returns, MOST_FRAMES); i < count; i++) {
    struct link_map *object;
    /* The executable is the object without a name. */
    if (dladdr1(returns[i], &(Dl_info){0}, (void **)&object, RTLD_DL_LINKMAP) && !*object->l_name)
      fprintf(out, "\\n%zu", (size_t)returns[i] - 1 - object->l_addr);
  }
  return true;
}

static const char *put_stack(FILE *out, bool may_call_java) {
  if (put_php_stack(out)) return "php";
  if (put_ruby_stack(out)) return "ruby";
  if (may_call_java && put_java_stack(out)) return "java";
  return put_rust_stack(out) ? "rust" : "";
}

static void note(const void *data, size_t size, int port, bool may_call_java) {
  char *entry, folder[PATH_MAX];
  size_t length;
  FILE *out = open_memstream(&entry, &length);
  if (!out) return;
  fputs("{\"stack\":\"", out);
  const char *runtime = put_stack(out, may_call_java);
  fprintf(out, "\",\"runtime\":\"%s\",\"port\":%d,\"folder\":\"", runtime, port);
  put_text(out, getcwd(folder, sizeof folder) ? folder : "/");
  fputs("\",\"text\":\"", out);
  put_bytes(out, data, size < TRACED_BYTES ? size : TRACED_BYTES);
  fputs("\"}\n", out);
  int log = fclose(out) == 0 && *runtime ? open(log_path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
  if (log >= 0) {
    syscall(SYS_write, log, entry, length);
    close(log);
  }
  free(entry);
}

/* sqlite.c calls it as a statement begins. */
void lightcone_note_statement(const char *sql) {
  if (access(marker, F_OK) == 0) note(sql, strlen(sql), 0, true);
}

static void note_write(int fd, const void *data, size_t size) {
  /* IPv4 has its port at the same place. */
  struct sockaddr_in6 own;
  int saved_errno = errno;
  /* Signal handlers write single bytes, and must not enter a runtime. */
  bool is_traced = fd > STDERR_FILENO && size >= SHORTEST_MESSAGE && access(marker, F_OK) == 0;
  if (is_traced && getsockname(fd, (struct sockaddr *)&own, &(socklen_t){sizeof own}) == 0) {
    bool has_port = own.sin6_family == AF_INET || own.sin6_family == AF_INET6;
    /* The JVM answers `jcmd` on a Unix socket, from a thread that must not call Java. */
    note(data, size, has_port ? ntohs(own.sin6_port) : 0, has_port);
  }
  errno = saved_errno;
}

ssize_t write(int fd, const void *data, size_t size) {
  FIND_NEXT(write);
  note_write(fd, data, size);
  return next(fd, data, size);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  FIND_NEXT(writev);
  if (count > 0) note_write(fd, parts->iov_base, parts->iov_len);
  return next(fd, parts, count);
}

ssize_t send(int fd, const void *data, size_t size, int flags) {
  FIND_NEXT(send);
  note_write(fd, data, size);
  return next(fd, data, size, flags);
}

/*
 * With RTLD_DEEPBIND, PHP would bind libpq and libcurl past this library.
 * It has to be a tail call, because dlopen searches the RUNPATH of the code that it returns to. Clang makes one at -O1.
 */
#ifndef __clang__
__attribute__((optimize("O2", "optimize-sibling-calls")))
#endif
void *
dlopen(const char *path, int flags) {
  FIND_NEXT(dlopen);
  return next(path, (flags & RTLD_DEEPBIND) && dlsym(RTLD_DEFAULT, "zend_is_executing") ? flags & ~RTLD_DEEPBIND : flags);
}

/* The paths do not come from the environment, which PHP-FPM clears. */
__attribute__((constructor)) static void find_paths(void) {
  Dl_info self;
  /* On 32-bit machines, PHP has another calling convention. */
  if (sizeof(void *) != 8 || !dladdr(marker, &self)) return;
  int length = strrchr(self.dli_fname, '/') - self.dli_fname;
  snprintf(marker, sizeof marker, "%.*s/switch/on", length, self.dli_fname);
  snprintf(log_path, sizeof log_path, "%.*s/writes.jsonl", length, self.dli_fname);
}
