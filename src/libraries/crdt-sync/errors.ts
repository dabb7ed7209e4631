/** Errors that arise in the background, where no caller can catch them. They are reported, and never end the process. */
import { LightconeError } from '../../base/core/index.ts';
import type { Link } from '../crdt/index.ts';

/** Removes logins, queries and fragments from the URLs in a text. */
export const redactUrls = (text: string): string =>
  text.replace(/\b([a-z][a-z\d+.-]{0,15}:\/\/)(?:\S*@)?([^\s?#]*)\S*/gi, (_url, scheme: string, rest: string) => scheme + rest);

export const describeError = (error: unknown): string => redactUrls(error instanceof Error ? error.message : String(error));

/** The last resort, where the application has no handler. */
export function logError(error: unknown): void {
  console.error(`lightcone/sync: ${error instanceof LightconeError ? `${error.code}: ` : ''}${describeError(error)}`);
}

/** Calls a callback of the application. What it throws or rejects with is logged. */
export function callSafely<A>(callback: ((argument: A) => unknown) | undefined, argument: A): void {
  try {
    Promise.resolve(callback?.(argument)).catch(logError);
  } catch (error) {
    logError(error);
  }
}

/** The application's `onChange` threw. The change itself was merged. */
export const isCallbackError = (error: unknown): boolean => error instanceof LightconeError && 'callback' in error.data;

/** Passes a message to a link. Throws only if the message was not merged. */
export function deliver(link: Link, message: Uint8Array): void {
  try {
    link.receive(message);
  } catch (error) {
    if (!isCallbackError(error)) throw error;
    logError(error);
  }
}

/** A write found no room and left the storage as it was, so its records may be appended again. */
export const isCleanFailure = (error: unknown): boolean => error instanceof LightconeError && 'isUnchanged' in error.data;

export function isDiskFull(cause: unknown): boolean {
  const { code, name } = (cause ?? {}) as { readonly code?: unknown; readonly name?: string };
  return code === 'ENOSPC' || code === 'EDQUOT' || name === 'QuotaExceededError';
}

/** An error of the platform, in one sentence. */
export function storageError(what: string, cause: unknown, data: { readonly isUnchanged?: true } = {}): LightconeError {
  if (cause instanceof LightconeError) return cause;
  const { code, message } = (cause ?? {}) as { readonly code?: unknown; readonly message?: string };
  return new LightconeError(
    isDiskFull(cause) ? 'LC_DISK_FULL' : 'LC_FILE',
    `${what}: ${typeof code === 'string' ? code : message}`,
    data,
    cause,
  );
}
