/** A shared text on the command line: `text`. It needs the package `yjs`. */

import { type Edit, type ReplicatedText, replicatedType, textKind } from '../../api/built-in-protocols/index.ts';
import { LightconeError } from '../../base/core/index.ts';
import type { DocumentChange } from '../../libraries/crdt/index.ts';
import type * as Yjs from '../../libraries/crdt-sync/yjs.ts';
import type { ProtocolDefinition } from '../../simulator/index.ts';

/** Yjs is loaded only for those who simulate a text. */
let yjs: typeof Yjs | null = null;

async function load(): Promise<void> {
  try {
    yjs = await import('../../libraries/crdt-sync/yjs.ts');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw error;
    throw new LightconeError('LC_USAGE', 'a text needs the package yjs: npm install yjs', {}, error);
  }
}

/** `n2/7` is 2000007. */
function numberOf(name: string): number {
  const [node = 0, change = 0] = (name.match(/\d+/g) ?? []).map(Number);
  return node * 1_000_000 + change;
}

function open(): ReplicatedText {
  if (yjs === null) throw new LightconeError('LC_USAGE', 'a text is simulated after `load`', {});
  const shared = new yjs.SharedText({ clientId: 0 });
  return {
    get value() {
      return shared.value;
    },
    change(edits: readonly Edit[], name: string) {
      // A run has to repeat exactly, so Yjs draws no number: it gets that of the first change since the start.
      if (shared.doc.clientID === 0) shared.doc.clientID = numberOf(name);
      return shared.edit(() => {
        for (const { at, length, text } of edits) {
          shared.text.delete(at, length);
          shared.text.insert(at, text);
        }
      });
    },
    merge: (change) => shared.merge(change as DocumentChange),
    state: () => shared.state(),
  };
}

export const text: ProtocolDefinition = { ...replicatedType(textKind(open)), load };
