// Finds the functions of the copy of SQLite within a loaded program or library, also if it hides or has stripped their symbols.

// Each with its place in `sqlite3_api_routines`. Extensions depend on these places, so they never change (sqlite3ext.h).
#define FUNCTIONS(F)                                                                                      \
  F(15, int, changes, void *)                                                                             \
  F(16, int, close, void *)                                                                               \
  F(19, const void *, column_blob, void *, int)                                                           \
  F(20, int, column_bytes, void *, int)                                                                   \
  F(22, int, column_count, void *)                                                                        \
  F(27, double, column_double, void *, int)                                                               \
  F(29, long long, column_int64, void *, int)                                                             \
  F(30, const char *, column_name, void *, int)                                                           \
  F(32, const char *, column_origin_name, void *, int)                                                    \
  F(34, const char *, column_table_name, void *, int)                                                     \
  F(36, const void *, column_text, void *, int)                                                           \
  F(38, int, column_type, void *, int)                                                                    \
  F(55, int, exec, void *, const char *, void *, void *, void *)                                          \
  F(58, void, free, void *)                                                                               \
  F(60, int, get_autocommit, void *)                                                                      \
  F(70, int, open, const char *, void **)                                                                 \
  F(77, int, reset, void *)                                                                               \
  F(152, void *, next_stmt, void *, void *)                                                               \
  F(153, const char *, sql, void *)                                                                       \
  F(162, int, create_function_v2, void *, const char *, int, int, void *, void *, void *, void *, void *) \
  F(180, const char *, db_filename, void *, const char *)                                                 \
  F(184, int, stmt_busy, void *)                                                                          \
  F(185, int, stmt_readonly, void *)                                                                      \
  F(192, int, auto_extension, void *)                                                                     \
  F(214, int, trace_v2, void *, unsigned, void *, void *)                                                 \
  F(215, char *, expanded_sql, void *)
enum { EMPTY_PLACE = 63, VERSION_PLACE = 67, PLACES = 216 };

struct sqlite {
#define DECLARE(place, result, name, ...) result (*name)(__VA_ARGS__);
  FUNCTIONS(DECLARE)
  // Where a statement keeps its result code, counted in integers. 0 until it is known.
  int result_place;
};

// Only a build with SQLITE_ENABLE_COLUMN_METADATA has the two functions that name the origin of a column.
static bool is_complete(const struct sqlite *sqlite) {
#define IS_PRESENT(place, result, name, ...) &&(sqlite->name || place == 32 || place == 34)
  return true FUNCTIONS(IS_PRESENT);
}

static void read_symbols(struct sqlite *sqlite, const char *file, size_t size, uintptr_t base) {
  const ElfW(Ehdr) *header = (const void *)file;
  const ElfW(Shdr) *sections = (const void *)(file + header->e_shoff);
  if (header->e_shoff + header->e_shnum * sizeof *sections > size) return;
  for (int i = 0; i < header->e_shnum; i++) {
    if (sections[i].sh_type != SHT_SYMTAB && sections[i].sh_type != SHT_DYNSYM) continue;
    const ElfW(Sym) *symbols = (const void *)(file + sections[i].sh_offset);
    for (size_t k = 0; k < sections[i].sh_size / sizeof *symbols; k++) {
      const char *text = file + sections[sections[i].sh_link].sh_offset + symbols[k].st_name;
      if (symbols[k].st_shndx == SHN_UNDEF || strncmp(text, "sqlite3_", 8) != 0) continue;
#define TAKE_SYMBOL(place, result, name, ...) \
  if (strcmp(text + 8, #name) == 0) sqlite->name = (void *)(base + symbols[k].st_value);
      FUNCTIONS(TAKE_SYMBOL)
    }
  }
}

// The table has only addresses of code and gaps. On x86-64, `libversion_number` begins by loading a number such as 3050000.
static bool is_function_table(const uintptr_t *table, uintptr_t code, size_t code_size) {
  if (table[EMPTY_PLACE] != 0 || table[VERSION_PLACE] - code >= code_size - 20) return false;
  for (int i = 0; i < PLACES; i++)
    if (table[i] != 0 && table[i] - code >= code_size) return false;
  const char *load = memchr((const void *)table[VERSION_PLACE], 0xb8, 16);
  int version = 0;
  if (load) memcpy(&version, load + 1, sizeof version);
  return version >= 3031000 && version < 3200000;
}

struct search {
  uintptr_t caller;
  struct sqlite found;
};

// For `dl_iterate_phdr`. Stops at the object that has the code at `caller`.
static int search_object(struct dl_phdr_info *object, size_t size __attribute__((unused)), void *data) {
  struct search *search = data;
  struct sqlite *sqlite = &search->found;
  const uintptr_t base = object->dlpi_addr;
  const ElfW(Phdr) *code = object->dlpi_phdr, *end = code + object->dlpi_phnum;
  while (code < end && (code->p_type != PT_LOAD || search->caller - base - code->p_vaddr >= code->p_memsz)) code++;
  if (code == end) return 0;
  const int fd = syscall(SYS_openat, AT_FDCWD, *object->dlpi_name ? object->dlpi_name : "/proc/self/exe", O_RDONLY | O_CLOEXEC);
  const off_t length = lseek(fd, 0, SEEK_END);
  char *file = mmap(NULL, length, PROT_READ, MAP_PRIVATE, fd, 0);
  close(fd);
  if (file != MAP_FAILED) {
    read_symbols(sqlite, file, length, base);
    munmap(file, length);
  }
  for (const ElfW(Phdr) *segment = object->dlpi_phdr; segment < end && !is_complete(sqlite); segment++) {
    if (segment->p_type != PT_LOAD || !(segment->p_flags & PF_R)) continue;
    const uintptr_t *words = (const void *)((base + segment->p_vaddr) & -sizeof *words);
    for (size_t i = 0; i + PLACES <= segment->p_filesz / sizeof *words; i++) {
      if (!is_function_table(words + i, base + code->p_vaddr, code->p_memsz)) continue;
#define TAKE_ENTRY(place, result, name, ...) sqlite->name = (void *)words[i + place];
      FUNCTIONS(TAKE_ENTRY)
    }
  }
  return 1;
}
