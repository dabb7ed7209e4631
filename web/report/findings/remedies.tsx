/** The remedies of a finding, each with what its trial has shown. */
import type { PageRemedy } from '../../../src/verdicts/report/index.ts';
import { Copyable } from '../view/copyable.tsx';
import { WithCode } from '../view/with-code.tsx';
import { Card } from './card.tsx';

const STATUSES: { readonly [status in PageRemedy['status']]: { readonly label: string; readonly hue: string } } = {
  works: { label: 'tried, works', hue: 'hue-2' },
  fails: { label: 'not recommended', hue: 'hue-fault' },
  'not-tried': { label: 'not tried', hue: 'hue-0' },
  pending: { label: 'not tried', hue: 'hue-0' },
};

export const bestRemedy = (remedies: readonly PageRemedy[]): PageRemedy | undefined =>
  remedies.find(({ status }) => status === 'works') ?? remedies.find(({ status }) => status !== 'fails');

export function RemedyStatus({ remedy }: { readonly remedy: PageRemedy }) {
  const { label, hue } = STATUSES[remedy.status];
  return <span class={`pill ${hue}`}>{label}</span>;
}

/** A remedy that has failed offers nothing to copy. */
function Remedy({ remedy }: { readonly remedy: PageRemedy }) {
  const { status, advice, code, result, query } = remedy;
  const hasFailed = status === 'fails';
  return (
    <li>
      <p>
        <RemedyStatus remedy={remedy} /> <WithCode text={advice} />
      </p>
      {code.length > 0 && (hasFailed ? <pre class="wrapped soft">{code.join('\n')}</pre> : <Copyable text={code.join('\n')} />)}
      {status !== 'pending' && result !== '' && (
        <p>
          <WithCode text={result} />
        </p>
      )}
      {query !== undefined && !hasFailed && (
        <>
          <p class="soft">This query finds the rows in production that break it already:</p>
          <Copyable text={query} />
        </>
      )}
    </li>
  );
}

export function Remedies({ remedies }: { readonly remedies: readonly PageRemedy[] }) {
  return (
    <Card id="remedies" title="Remedies">
      <ul class="entries">
        {remedies.map((remedy, i) => (
          <Remedy key={i} remedy={remedy} />
        ))}
      </ul>
    </Card>
  );
}
