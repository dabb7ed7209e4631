/** How MongoDB behaves under concurrent calls. */
import type { StoreRules } from '../rules.ts';

export const rules: StoreRules = {
  model: 'documents',
  takesSnapshot: () => true,
  locksEndWithStep: true,
  contentionCodes: ['24', '50', '112', 'WriteConflict', 'LockTimeout', 'MaxTimeMSExpired'],
  serializationCodes: ['112', 'WriteConflict'],
  conflictOf: () => 'commit',
};
