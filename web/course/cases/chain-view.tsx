/** Two chains that grow from a fork, with the miners that follow each. */
import type { ComponentType, JSX } from 'preact';
import { type ChainPicture, type MinedBlock, memos } from '../../../src/protocols/case-studies/index.ts';
import { classes } from '../../shared/drawing.ts';
import { useSize } from '../../shared/hooks.ts';
import './drawings.css';

type Tip = ChainPicture['tips'][number];

const marks: { readonly [memo: string]: string } = { [memos.large]: 'L', [memos.merchant]: 'M', [memos.back]: 'H' };
const markOf = (block: MinedBlock): string => block.memos.map((memo) => marks[memo]).join('');

/** The blocks at one moment, without those that lost an ordinary race between two miners. */
function chainsAt(
  { blocks, tips }: ChainPicture,
  atUs: number,
): { readonly shown: readonly MinedBlock[]; readonly miners: readonly Tip[] } {
  const miners = [...new Map(tips.filter((tip) => tip.atUs <= atUs).map((tip) => [tip.node, tip])).values()];
  const ancestry = (id: string | undefined): readonly MinedBlock[] =>
    blocks.filter((block) => block.id === id).flatMap((block) => [block, ...ancestry(block.parent)]);
  const highest = (forked: boolean): string | undefined =>
    blocks.filter((block) => block.forked === forked && block.atUs <= atUs).sort((a, b) => b.height - a.height)[0]?.id;
  return { shown: [...new Set([...ancestry(highest(true)), ...ancestry(highest(false))])], miners };
}

function Blocks({
  picture,
  shown,
  abandoned,
}: {
  readonly picture: ChainPicture;
  readonly shown: readonly MinedBlock[];
  readonly abandoned: boolean;
}): JSX.Element {
  const [box, size] = useSize();
  const width = size?.width ?? 300;
  const most = Math.max(...picture.blocks.map(({ height }) => height));
  const forkHeight = picture.blocks.find(({ forked }) => forked)?.height ?? 0;
  const step = width / most;
  const side = Math.min(34, step * 0.78);
  const isRoomy = side >= 20;
  const gap = isRoomy ? 44 : 26;
  const place = ({ height, forked }: MinedBlock): readonly [number, number] => [
    (height - 0.5) * step,
    2 * gap + (height < forkHeight ? 0 : forked ? -gap : gap),
  ];
  const count = (forked: boolean): number => shown.filter((block) => block.forked === forked && block.height >= forkHeight).length;
  return (
    <div ref={box}>
      <svg
        width={width}
        height={4 * gap}
        role="img"
        aria-label={`After the fork: ${count(true)} blocks on the new chain, ${count(false)} on the old`}
      >
        {shown.flatMap((block) =>
          shown
            .filter(({ id }) => id === block.parent)
            .map((parent) => <path key={block.id} class="wire" d={`M${place(parent)}L${place(block)}`} />),
        )}
        {shown.map((block) => {
          const [x, y] = place(block);
          const hue = block.height < forkHeight ? 'hue-0' : block.forked ? 'hue-1' : 'hue-2';
          return (
            <g key={block.id} class={classes('block', hue, block.forked && abandoned && 'abandoned', markOf(block) !== '' && 'marked')}>
              <rect x={x - side / 2} y={y - side / 2} width={side} height={side} rx={side / 5} />
              {isRoomy && (
                <text x={x} y={y + 4}>
                  {block.height}
                </text>
              )}
              <text class="mark" x={x} y={block.forked ? y - side / 2 - 6 : y + side / 2 + 15}>
                {markOf(block)}
              </text>
            </g>
          );
        })}
      </svg>
    </div>
  );
}

function Side({ title, hue, miners }: { readonly title: string; readonly hue: string; readonly miners: readonly Tip[] }): JSX.Element {
  return (
    <p class={`chain-side ${hue}`}>
      <b>{title}</b>
      {miners.length === 0 && <span class="soft">nobody follows it</span>}
      {miners.map(({ node, version }) => (
        <span key={node} class="miner">
          n{node} <span class="soft">v{version}</span>
        </span>
      ))}
    </p>
  );
}

export function chainView(picture: ChainPicture): ComponentType<{ readonly share: number }> {
  const forkUs = picture.blocks.find(({ forked }) => forked)?.atUs ?? 0;
  // It starts when the large block has reached every node.
  const startUs = forkUs + 200_000;
  return function ChainView({ share }) {
    const { shown, miners } = chainsAt(picture, startUs + share * (picture.endUs - startUs));
    const isForked = (tip: Tip): boolean => picture.blocks.some(({ id, forked }) => forked && id === tip.block);
    return (
      <div class="study-drawing">
        <h2 class="eyebrow">The blocks, and who builds on them</h2>
        <Side title="New chain, with the large block" hue="hue-1" miners={miners.filter(isForked)} />
        <Blocks picture={picture} shown={shown} abandoned={!miners.some(isForked)} />
        <Side title="Old chain, without it" hue="hue-2" miners={miners.filter((tip) => !isForked(tip))} />
        <p class="soft">
          <b>L</b> is the large block. One coin pays the merchant in <b>M</b>, and goes home to its owner in <b>H</b>. Dashed blocks are
          abandoned.
        </p>
      </div>
    );
  };
}
