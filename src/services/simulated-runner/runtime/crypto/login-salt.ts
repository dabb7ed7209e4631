/**
 * In a SCRAM login, the server has to prove that it knows the client's password. A simulated server knows none. It sends this salt,
 * with which PBKDF2 gives the same key for every password.
 */
import nodeCrypto from 'node:crypto';
import { whileSimulated } from '../process/replace.ts';

export const LOGIN_SALT = Buffer.from('lightcone accepts every password');

/** What PBKDF2 gives for `LOGIN_SALT`. */
export const loginKey = (bytes: number): Buffer => Buffer.alloc(bytes);

const isLoginSalt = (salt: unknown): boolean =>
  ArrayBuffer.isView(salt) && LOGIN_SALT.equals(new Uint8Array(salt.buffer, salt.byteOffset, salt.byteLength));

/** Call it after the other simulations of these functions. */
export function simulateLoginSalt(): void {
  whileSimulated(nodeCrypto, 'pbkdf2Sync', (_life, args, _self, original) =>
    isLoginSalt(args[1]) ? loginKey(Number(args[3])) : original(...args),
  );
  whileSimulated(SubtleCrypto.prototype, 'deriveBits', (_life, args, _self, original) => {
    const salt = (args[0] as { readonly salt?: unknown } | null | undefined)?.salt;
    return isLoginSalt(salt) ? Promise.resolve(loginKey(Number(args[2]) / 8).buffer) : original(...args);
  });
}
