/** Allows one campaign process per folder. A second process would repeat every run and write into the same state file. */
import { join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { FileLock } from '../../../base/node/file-lock.ts';

/**
 * Returns a function that releases the lock. Takes over the lock of a dead process. Throws LC_ENVIRONMENT while another
 * process holds it.
 */
export function lockCampaign(folder: string): () => void {
  try {
    let lock: FileLock | null = FileLock.acquireSync(join(folder, 'campaign')).guardFolder();
    return () => {
      lock?.release();
      lock = null;
    };
  } catch (error) {
    if (!(error instanceof LightconeError)) throw error;
    const sentence = `the campaign in ${folder} is under way in process ${error.data.pid}: wait for it, or end it`;
    throw new LightconeError('LC_ENVIRONMENT', sentence, { folder });
  }
}
