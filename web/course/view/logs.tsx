/** The log of each node at the playhead. */
import type { JSX } from 'preact';
import { nameOf, serversOf, stateAt } from '../../../src/verdicts/report/index.ts';
import type { Viewpoint } from '../../shared/caption.ts';
import { classes, hueOf } from '../../shared/drawing.ts';

export function Logs({ recording, atUs }: Viewpoint): JSX.Element {
  return (
    <div class="logs">
      {serversOf(recording).map((node) => {
        const { entries = [], down } = stateAt(recording, node, atUs) ?? {};
        return (
          <p key={node}>
            <b>{nameOf(recording, node)}</b>
            {down === true
              ? 'down'
              : entries.map(({ id, text, epoch, settled, routine }) => (
                  <span key={id} class={classes('log-entry', hueOf(epoch), settled && 'committed')}>
                    {routine === true ? '·' : text}
                    {!settled && <span class="unseen"> (not committed)</span>}
                  </span>
                ))}
          </p>
        );
      })}
      <p class="soft">Filled: known to be committed. A colour for each term. Dots are bookkeeping.</p>
    </div>
  );
}
