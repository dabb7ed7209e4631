/** The verdict of a search, and a row for each finding: its harm, its place and its best remedy. */
import type { FindingsPage, PageFinding } from '../../../src/verdicts/report/index.ts';
import { counted } from '../../shared/format.ts';
import { VerdictBadge } from '../view/checks.tsx';
import { WithCode } from '../view/with-code.tsx';
import { bestRemedy, RemedyStatus } from './remedies.tsx';
import { linkTo } from './route.ts';

function Row({ finding, index }: { readonly finding: PageFinding; readonly index: number }) {
  const { name, headline, requests, place, cause, remedies } = finding;
  const remedy = bestRemedy(remedies);
  return (
    <li>
      <div>
        <a href={linkTo(index)}>{headline}</a>
        <p class="about">
          {cause !== null && <span class="pill hue-0">{cause.kind}</span>}
          {requests !== null && <span>{requests}</span>}
          {place !== null && <code>{place}</code>}
          <code class="soft">{name}</code>
        </p>
      </div>
      {remedy !== undefined && (
        <p class="best">
          <RemedyStatus remedy={remedy} /> <WithCode text={remedy.advice} />
          {remedy.code.length > 0 && <code class="wrapped">{remedy.code.join('\n')}</code>}
        </p>
      )}
    </li>
  );
}

export function FindingList({ page }: { readonly page: FindingsPage }) {
  const { title, verdict, reason, findings, review, notTested, notes } = page;
  const remedied = findings.filter(({ remedies }) => bestRemedy(remedies)?.status === 'works').length;
  const withoutFindings = verdict === 'pass' ? 'No violation was found' : 'The search has no verdict';
  return (
    <section class="card overview" aria-label="The verdict">
      <p>
        <VerdictBadge verdict={verdict} /> <span class="soft">· {title}</span>
      </p>
      <h1 class="headline" tabIndex={-1}>
        {findings.length === 0 ? withoutFindings : counted(findings.length, 'finding')}
      </h1>
      {reason !== null && (
        <p class="warning">
          <WithCode text={reason} />
        </p>
      )}
      <nav class="about" aria-label="Parts of the report">
        {remedied > 0 && <span>{remedied} with a remedy that was tried</span>}
        {review.length > 0 && <a href="#to-review">{review.length} to review</a>}
        {notTested.length > 0 && <a href="#not-tested">What was not tested</a>}
        {notes.length > 0 && <a href="#search">What was covered</a>}
      </nav>
      {findings.length > 0 && (
        <ol class="rows">
          {findings.map((finding, index) => (
            <Row key={finding.name} finding={finding} index={index} />
          ))}
        </ol>
      )}
    </section>
  );
}
