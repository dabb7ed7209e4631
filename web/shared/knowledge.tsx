/** A table of all servers: the most that the selected node can know of each, beside what is true now. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import type { NodeId } from '../../src/base/core/index.ts';
import { NO_NEWS, nameOf, type RecordedState, type Recording, serversOf, stateAt } from '../../src/verdicts/report/index.ts';
import { type LegendWords, looksSame, type Viewpoint } from './caption.ts';
import { classes, duration, hueOf } from './drawing.ts';
import './knowledge.css';

const LONGEST_NAME = 24;

export function Knowledge(viewpoint: Viewpoint): JSX.Element {
  const { recording, selected } = viewpoint;
  const longest = Math.max(...serversOf(recording).map((node) => nameOf(recording, node).length));
  return (
    <table class="knowledge" style={{ '--rows': recording.servers, '--name-length': Math.min(LONGEST_NAME, longest) }}>
      <thead>
        <tr>
          <th scope="col">
            <span class="unseen">Node</span>
          </th>
          <th scope="col" class="lit">
            Latest news
          </th>
          <th scope="col" class="lit">
            The most {nameOf(recording, selected)} can know
          </th>
          <th scope="col">
            <span class="unseen">Comparison</span>
          </th>
          <th scope="col">What is true now</th>
        </tr>
      </thead>
      <tbody>
        {serversOf(recording).map((node) => (
          <Row key={node} {...viewpoint} node={node} />
        ))}
      </tbody>
    </table>
  );
}

function Row({ recording, atUs, selected, cone, node }: Viewpoint & { readonly node: NodeId }): JSX.Element {
  const newsUs = cone[node - 1] as number;
  const [known, truth] = [stateAt(recording, node, newsUs), stateAt(recording, node, atUs)];
  const states = useMemo(() => {
    const same = looksSame(known, truth);
    return (
      <>
        <td class="lit">
          <State state={known} known={known} />
        </td>
        <td>
          <svg class={classes('sign', !same && 'differs')} viewBox="-10 -10 20 20" role="img" aria-label={same ? 'same' : 'differs'}>
            <path d={`M-5-2.2h10M-5 2.2h10${same ? '' : 'M2.5-6l-5 12'}`} />
          </svg>
        </td>
        <td>
          <State state={truth} known={known} />
        </td>
      </>
    );
  }, [known, truth]);
  return (
    <tr>
      <th scope="row" class={classes(node === selected && 'amber')}>
        {nameOf(recording, node)}
      </th>
      <td class="lit">
        <span class="age">{node === selected ? 'itself' : newsUs === NO_NEWS ? 'none yet' : `${duration(atUs - newsUs)} old`}</span>
      </td>
      {states}
    </tr>
  );
}

/** Entries that `known` does not have are underlined. */
function State({ state, known }: { readonly state: RecordedState | null; readonly known: RecordedState | null }): JSX.Element {
  if (state === null) return <span class="soft">nothing</span>;
  const { role, leads = false, down = false, epoch, epochText, value, entries = [] } = state;
  const knownIds = new Set(known?.entries?.map(({ id }) => id));
  const showsValue = role === undefined || state.entries === undefined;
  return (
    <div class="state">
      {(down || role !== undefined) && (
        <span class={classes('role', hueOf(epoch), leads && 'strong', down && 'down')}>
          {down ? 'down' : role} <b>{epochText}</b>
        </span>
      )}
      {showsValue && !down && <span class="role strong">{value ?? (role === undefined ? 'running' : '')}</span>}
      <span class="entries">
        {entries.map(({ id, text, title = text, epoch: own, settled, routine }) => (
          <span
            key={id}
            class={classes('entry', hueOf(own), settled && 'settled', routine === true && 'routine', !knownIds.has(id) && 'news')}
            title={title}
          >
            {text}
          </span>
        ))}
      </span>
    </div>
  );
}

export function Legend({
  recording,
  selected,
  words,
}: {
  readonly recording: Recording;
  readonly selected: NodeId;
  readonly words: LegendWords;
}): JSX.Element {
  const outside = words.settled === undefined ? undefined : `outside ${nameOf(recording, selected)}’s cone`;
  const looks = [
    ['settled', words.settled],
    ['', words.unsettled],
    ['settled routine', words.routine],
    ['news', outside],
  ] as const;
  return (
    <p class="legend hue-0">
      {looks.map(
        ([look, word]) =>
          word !== undefined && (
            <span key={look}>
              <span class={`entry ${look}`} />
              {word}
            </span>
          ),
      )}
      {words.hues !== undefined && <span>{words.hues}</span>}
    </p>
  );
}
