/** What a search says besides its findings: the items to review, the list of places, what was not tested, and what was covered. */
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

function Places({ places = [] }: Pick<FindingsPage, 'places'>) {
  if (places.length === 0) return null;
  return (
    <Card id="places" title="Places where a race is possible">
      <ul class="entries">
        {places.map(({ state, place, statement, rivals, result }, index) => (
          <li key={index} data-state={state}>
            <p>
              <b>
                <WithCode text={place} />
              </b>
            </p>
            <p class="soft">
              <code>{statement}</code> against {rivals}
            </p>
            <p>
              <WithCode text={result} />
            </p>
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function SearchSections({ page: { review, howToSettle, places = [], notTested, notes } }: { readonly page: FindingsPage }) {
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
      <Places places={places} />
      <Lines id="not-tested" title="Not tested" lines={notTested} />
      <Lines id="search" title="The search" lines={notes} />
    </>
  );
}
