/** What the callers of a durable write may choose, and the rules that its two forms share. */

export interface WriteOptions {
  /** The permissions of the new file, less the umask. Default: 0o666. */
  readonly mode?: number;
  /** An existing file is kept, and the write fails with EEXIST. */
  readonly exclusive?: boolean;
  /** For a directory that the user chose: it may be write-only, or on a file system that cannot sync directories. */
  readonly directorySync?: 'required' | 'if possible';
}

const codeOf = (error: unknown): string => (error as NodeJS.ErrnoException).code ?? '';

/** Rethrows an error of a directory's sync, unless it says that this is impossible there and the options allow that. */
export function checkDirectorySync(error: unknown, { directorySync = 'required' }: WriteOptions): void {
  if (directorySync === 'required' || !['EACCES', 'EPERM', 'EINVAL', 'EBADF', 'ENOTSUP', 'ENOSYS'].includes(codeOf(error))) throw error;
}
