/* `cpu-meter FILE PROGRAM ARGUMENT...` runs a program, and writes to FILE the CPU seconds of all its processes (Linux).
   The simulator does not wait for its database servers to end, so only a subreaper receives their times. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

/* If a process outlives the program by more, the alarm ends the meter without a figure. */
#define LINGER_SECONDS 60
#define FAILED 125

static volatile pid_t program;

static void forward(int number) {
  if (program > 0) kill(program, number);
}

static double seconds(struct timeval time) { return time.tv_sec + time.tv_usec / 1e6; }

int main(int count, char **arguments) {
  if (count < 3 || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) return FAILED;
  program = fork();
  if (program < 0) return FAILED;
  if (program == 0) {
    execv(arguments[2], arguments + 2);
    perror(arguments[2]);
    _exit(FAILED);
  }
  signal(SIGINT, forward);
  signal(SIGTERM, forward);

  int result = 0;
  for (;;) {
    int status;
    pid_t ended = wait(&status);
    if (ended < 0 && errno != EINTR) break;
    if (ended != program) continue;
    result = status;
    program = 0;
    alarm(LINGER_SECONDS);
  }

  struct rusage usage;
  FILE *file = fopen(arguments[1], "w");
  if (file == NULL || getrusage(RUSAGE_CHILDREN, &usage) != 0) return FAILED;
  fprintf(file, "%f\n", seconds(usage.ru_utime) + seconds(usage.ru_stime));
  fclose(file);
  if (WIFEXITED(result)) return WEXITSTATUS(result);
  signal(WTERMSIG(result), SIG_DFL);
  raise(WTERMSIG(result));
  return FAILED;
}
