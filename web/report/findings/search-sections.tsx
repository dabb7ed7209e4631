/** What a search says besides its findings: the items to review, what was not tested, and what was covered. */
import type { FindingsPage } from '../../../src/verdicts/report/index.ts';
import { Copyable } from '../view/copyable.tsx';
import { WithCode } from '../view/with-code.tsx';
import { Card } from './card.tsx';

function Lines({ id, title, lines }: { readonly id: string; readonly title: string; readonly lines: readonly string[] }) {
  if (lines.length === 0) return null;
  return (
    <Card id={id} title={title}>
      <ul class="lines">
        {lines.map((line) => (
          <li key={line}>
            <WithCode text={line} />
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function SearchSections({ page: { review, howToSettle, notTested, notes } }: { readonly page: FindingsPage }) {
  return (
    <>
      {review.length > 0 && (
        <Card id="to-review" title="To review">
          <p class="soft">
            <WithCode text={howToSettle} />
          </p>
          <ul class="entries">
            {review.map(({ name, summary, reason, accept }) => (
              <li key={name}>
                <p>
                  <b>{summary}</b>
                </p>
                <p>It may be harmless, because {reason}.</p>
                <Copyable text={accept} />
              </li>
            ))}
          </ul>
        </Card>
      )}
      <Lines id="not-tested" title="Not tested" lines={notTested} />
      <Lines id="search" title="The search" lines={notes} />
    </>
  );
}
