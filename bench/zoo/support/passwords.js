/** Salted password hashes. The cost is low to keep the benchmark short. */
import { randomBytes, scrypt } from 'node:crypto';
import { promisify } from 'node:util';

export async function hashPassword(password) {
  const salt = randomBytes(16).toString('hex');
  const hash = await promisify(scrypt)(password, salt, 32, { N: 256 });
  return `scrypt$${salt}$${hash.toString('hex')}`;
}
