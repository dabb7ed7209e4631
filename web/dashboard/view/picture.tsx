/** Who follows whom: a box for each member, and an arrow in the direction in which the data flow. */
import { useRef } from 'preact/hooks';
import { showDuration } from '../../shared/format.ts';
import { useWidth } from '../../shared/use-width.ts';
import { BOX_HEIGHT, type Edge, layoutOf } from '../model/layout.ts';
import type { Cluster, Member } from '../model/status.ts';

type Sign = 'down' | 'unknown' | 'fork';

const signs: { readonly [sign in Sign]: readonly [path: string, words: string] } = {
  down: ['M-4-4L4 4M4-4L-4 4', 'broken link'],
  fork: ['M0 5V0L-4-5M0 0L4-5', 'forked history'],
  unknown: ['M-3-2.5a3 3 0 1 1 3 3v1M0 5v.1', 'link not verified'],
};

function Mark({ sign, x, y }: { readonly sign: Sign; readonly x: number; readonly y: number }) {
  return (
    <g class={`mark mark-${sign}`} transform={`translate(${x} ${y})`}>
      <title>{signs[sign][1]}</title>
      <circle r="10" />
      <path d={signs[sign][0]} />
    </g>
  );
}

function Arrow({ edge: { state, isFork, path, at }, tip }: { readonly edge: Edge; readonly tip: string }) {
  const shown = [...(isFork ? (['fork'] as const) : []), ...(state === 'down' || state === 'unknown' ? [state] : [])];
  return (
    <g class={`edge edge-${isFork ? 'fork' : state}`}>
      <path d={path} />
      {state !== 'rival' && <path class="tip" d={`${tip}l-7-4v8z`} />}
      {shown.map((sign, i) => (
        <Mark key={sign} sign={sign} x={at[0] - 15 * i} y={at[1] - 15 * i} />
      ))}
    </g>
  );
}

const edgeWords = ({ from, to, state, isFork }: Edge): string =>
  state === 'rival' ? `${to} has forked from ${from}` : `${to} follows ${from} (link ${state}${isFork ? ', forked' : ''})`;

function MemberText({ member, words }: { readonly member: Member; readonly words: Cluster['words'] }) {
  const { node, kind, role, epoch, position, delayMs, notes } = member;
  const first = [role, kind === 'blocked-primary' && 'no writes', epoch !== null && `${words.epoch} ${epoch}`].filter(Boolean).join(' · ');
  const second = [delayMs !== null && `delayed ${showDuration(delayMs)}`, position !== null && `${words.position} ${position}`]
    .filter(Boolean)
    .join(' · ');
  const worst = (['fault', 'unknown'] as const).find((each) => notes.some((note) => note.kind === each));
  return (
    <>
      <strong title={node}>{node}</strong>
      <span title={first}>{first}</span>
      <span title={second}>{second}</span>
      {worst !== undefined && <i class={`flag note-${worst}`}>{worst === 'fault' ? '!' : '?'}</i>}
    </>
  );
}

function Shard({
  shard,
  cluster,
  available,
}: {
  readonly shard: Cluster['shards'][number];
  readonly cluster: Cluster;
  readonly available: number;
}) {
  const { boxes, edges, boxWidth, width, height } = layoutOf(shard.members, available);
  const tips = new Map(boxes.map(({ member, x, y }) => [member.node, `M${x} ${y + BOX_HEIGHT / 2}`]));
  return (
    <figure>
      {cluster.shards.length > 1 && <figcaption>{shard.name ? `shard ${shard.name}` : 'no known shard'}</figcaption>}
      <div class="tree" style={{ width: `${width}px`, height: `${height}px` }}>
        <svg width={width} height={height} role="img" aria-label={edges.map(edgeWords).join('; ') || 'No replication links'}>
          {edges.map((edge) => (
            <Arrow key={edge.to} edge={edge} tip={tips.get(edge.to) ?? ''} />
          ))}
        </svg>
        {boxes.map(({ member, x, y }) => (
          <div
            key={member.node}
            class={`member kind-${member.kind}`}
            style={{ left: `${x}px`, top: `${y}px`, width: `${boxWidth}px`, height: `${BOX_HEIGHT}px` }}
          >
            <MemberText member={member} words={cluster.words} />
          </div>
        ))}
      </div>
    </figure>
  );
}

export function Picture({ cluster }: { readonly cluster: Cluster }) {
  const holder = useRef<HTMLDivElement>(null);
  const available = useWidth(holder);
  return (
    <div ref={holder} class="picture">
      {available > 0 && cluster.shards.map((shard) => <Shard key={shard.name} shard={shard} cluster={cluster} available={available} />)}
    </div>
  );
}

export function Legend() {
  return (
    <ul class="legend">
      <li>Arrows point from a server to those that follow it.</li>
      {(Object.keys(signs) as Sign[]).map((sign) => (
        <li key={sign}>
          <svg width="22" height="22" aria-hidden="true">
            <Mark sign={sign} x={11} y={11} />
          </svg>{' '}
          {signs[sign][1]}
        </li>
      ))}
    </ul>
  );
}
