/*
 * The clock that traced processes see: real time plus an offset, called the lead. Every runtime reads the time through the vDSO, even
 * Go and static programs. So the vDSO's symbols are redirected to stubs in its unused tail, which call the kernel's code and add the lead.
 */

#define PAGE 4096
/* The kernel's clock for file timestamps ticks at least this often. */
#define FILE_TIME_GRAIN (10 * MS)

/* The clock offsets in nanoseconds. Each process has a copy in the last bytes of its vDSO. */
static struct lead {
  int64_t monotonic, date;
  int64_t kernel_code; /* the byte offset from that copy to the kernel's clock_gettime */
} lead;

#define INLINE static inline __attribute__((always_inline))
/* A stub is copied into other processes, so it may use nothing outside its section. */
#define STUB static __attribute__((section("clock_stubs"), noinline))
extern const char __start_clock_stubs[], __stop_clock_stubs[];

INLINE int is_cpu_clock(clockid_t clock) { return clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID; }

INLINE int64_t lead_on(const volatile struct lead *source, clockid_t clock) {
  if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE || clock == CLOCK_REALTIME_ALARM || clock == CLOCK_TAI) return source->date;
  return is_cpu_clock(clock) ? 0 : source->monotonic;
}

STUB int stub_clock_gettime(clockid_t clock, struct timespec *time) {
  uintptr_t here;
  __asm__("lea 0(%%rip), %0" : "=r"(here));
  const volatile struct lead *own = (struct lead *)((here | (PAGE - 1)) + 1) - 1;
  int result = ((int (*)(clockid_t, struct timespec *))((uintptr_t)own + own->kernel_code))(clock, time);
  if (result != 0) return result;
  uint64_t nanoseconds = time->tv_nsec + lead_on(own, clock);
  time->tv_sec += nanoseconds / SECOND;
  time->tv_nsec = nanoseconds % SECOND;
  return 0;
}

STUB int stub_gettimeofday(struct timeval *result, struct timezone *zone) {
  struct timespec time;
  stub_clock_gettime(CLOCK_REALTIME, &time);
  if (result) *result = (struct timeval){time.tv_sec, time.tv_nsec / 1000};
  if (zone) *zone = (struct timezone){0, 0};
  return 0;
}

STUB time_t stub_time(time_t *result) {
  struct timespec time;
  stub_clock_gettime(CLOCK_REALTIME, &time);
  if (result) *result = time.tv_sec;
  return time.tv_sec;
}

static int64_t nanoseconds_of(struct timespec time) {
  return (time.tv_sec < UINT32_MAX ? time.tv_sec : UINT32_MAX) * SECOND + time.tv_nsec;
}
static struct timespec timespec_of(int64_t time) { return (struct timespec){time / SECOND, time % SECOND}; }

static int64_t real_time_on(clockid_t clock) {
  struct timespec time = {0};
  clock_gettime(clock, &time);
  return nanoseconds_of(time);
}

static int64_t now_on(clockid_t clock) { return real_time_on(clock) + lead_on(&lead, clock); }
static int64_t now(void) { return now_on(CLOCK_MONOTONIC); }

static char image[8 * PAGE] __attribute__((aligned(16)));
static size_t image_size;

/* Fills `image` with the patched vDSO. Returns false if the kernel's vDSO has no room for the stubs. */
static int build_image(void) {
  const Elf64_Ehdr *original = (Elf64_Ehdr *)getauxval(AT_SYSINFO_EHDR);
  image_size = original ? (original->e_shoff + original->e_shnum * sizeof(Elf64_Shdr) + PAGE - 1) / PAGE * PAGE : 0;
  if (image_size == 0 || image_size > sizeof image) return 0;
  memcpy(image, original, image_size);
  size_t stubs_size = __stop_clock_stubs - __start_clock_stubs, lead_at = image_size - sizeof lead, stubs_at = (lead_at - stubs_size) & ~15;
  Elf64_Phdr *code = (Elf64_Phdr *)(image + original->e_phoff);
  if (code->p_type != PT_LOAD || code->p_vaddr != 0 || code->p_memsz > stubs_at) return 0;
  code->p_memsz = code->p_filesz = image_size;
  const Elf64_Shdr *sections = (Elf64_Shdr *)(image + original->e_shoff);
  for (const Elf64_Shdr *table = sections; table < sections + original->e_shnum; table++)
    for (size_t at = 0; table->sh_type == SHT_DYNSYM && at < table->sh_size; at += sizeof(Elf64_Sym)) {
      Elf64_Sym *symbol = (Elf64_Sym *)(image + table->sh_offset + at);
      const char *name = image + sections[table->sh_link].sh_offset + symbol->st_name, *stub = NULL;
      if (strncmp(name, "__vdso_", 7) == 0) name += 7;
      if (strcmp(name, "clock_gettime") == 0) {
        lead.kernel_code = symbol->st_value - lead_at;
        stub = (char *)stub_clock_gettime;
      }
      if (strcmp(name, "gettimeofday") == 0) stub = (char *)stub_gettimeofday;
      if (strcmp(name, "time") == 0) stub = (char *)stub_time;
      if (stub) symbol->st_value = stubs_at + (stub - __start_clock_stubs);
    }
  memcpy(image + stubs_at, __start_clock_stubs, stubs_size);
  return lead.kernel_code != 0;
}

/* Writes the offsets into the process's vDSO. As with a debugger's breakpoint, the read-only page is copied on write. */
static int publish_lead(const struct thread *t) {
  return pwrite(t->memory_file, &lead, sizeof lead, t->vdso + image_size - sizeof lead) >= 0;
}

/* Called after exec, and for a forked process, which has inherited the stubs. */
static void install_clock(struct thread *t, int is_after_exec) {
  Elf64_auxv_t entries[64];
  ssize_t length = read_proc(t->id, "auxv", entries, sizeof entries);
  t->vdso = 0;
  for (int i = 0; i < length / (ssize_t)sizeof *entries; i++)
    if (entries[i].a_type == AT_SYSINFO_EHDR) t->vdso = entries[i].a_un.a_val;
  close(t->memory_file);
  t->memory_file = t->vdso ? open_proc(t->id, "mem", O_WRONLY) : -1;
  int is_installed = (!is_after_exec || pwrite(t->memory_file, image, image_size, t->vdso) >= 0) && publish_lead(t);
  // A process that was killed in the meantime has no memory, and so no command line.
  if (!is_installed && read_proc(t->id, "cmdline", entries, sizeof entries) > 0)
    note_obstacle(t, "does not allow its clock (vDSO) to be patched");
}

/* The clock steps since the date was last reset, for shifting file timestamps. */
static struct step { int64_t real_date, lead; } * steps;
static int step_count;

static void announce_lead(void) {
  dprintf(1, "lead %.3f %.3f\n", (double)lead.monotonic / MS, (double)lead.date / MS);
  EACH_PROCESS(t) publish_lead(t);
}

static void move_clock(int64_t distance) {
  lead.monotonic += distance;
  lead.date += distance;
  steps = realloc(steps, (step_count + 1) * sizeof *steps);
  if (!steps) err(1, "realloc");
  steps[step_count++] = (struct step){real_time_on(CLOCK_REALTIME), lead.date};
  announce_lead();
}

static void set_date_back(void) {
  lead.date = 0;
  step_count = 0;
  announce_lead();
}

/* Adds the date offset that applied when the kernel stamped the file. A future timestamp was set by a process, and already includes it. */
static void shift_file_time(const struct thread *t, uint64_t address) {
  struct timespec stamp;
  if (!read_memory(t, address, &stamp, sizeof stamp)) return;
  int64_t time = nanoseconds_of(stamp);
  int step = step_count - 1;
  while (step >= 0 && steps[step].real_date > time + FILE_TIME_GRAIN) step--;
  if (step < 0 || time > real_time_on(CLOCK_REALTIME)) return;
  stamp = timespec_of(time + steps[step].lead);
  write_memory(t, address, &stamp, sizeof stamp);
}

/* Shifts the timestamps that a `stat` call returns. Gunicorn's master kills a worker whose heartbeat file looks old. */
static void shift_file_times(const struct thread *t, const struct user_regs_struct *r) {
  int is_extended = r->orig_rax == SYS_statx, is_plain = r->orig_rax == SYS_stat || r->orig_rax == SYS_lstat || r->orig_rax == SYS_fstat;
  uint64_t result = is_extended ? r->r8 : r->orig_rax == SYS_newfstatat ? r->rdx : is_plain ? r->rsi : 0;
  if (r->rax != 0 || result == 0) return;
  shift_file_time(t, result + (is_extended ? offsetof(struct statx, stx_mtime) : offsetof(struct stat, st_mtim)));
  shift_file_time(t, result + (is_extended ? offsetof(struct statx, stx_ctime) : offsetof(struct stat, st_ctim)));
}
