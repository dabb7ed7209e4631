/** Model-labelled, from the rows and the product's source. */
import type { Label } from '../product.ts';

export const labels: readonly Label[] = [
  {
    names: ['race:startTimer+startTimer:comment', 'race:startTimer+startTimer:stopwatch'],
    verdict: 'real',
    reason: 'CreateIssueStopwatch finds no running stopwatch in either request, so the user has two.',
    table: 'stopwatch',
    causes: [{ first: { verb: 'SELECT', table: 'stopwatch' }, harmful: { verb: 'INSERT', table: 'stopwatch' } }],
  },
  {
    names: ['race:assignIssue+assignIssue:issue_assignees'],
    verdict: 'real',
    reason: 'Both requests find the user unassigned, and no index is unique, so the issue has the same assignee twice.',
    table: 'issue_assignees',
    causes: [{ first: { verb: 'SELECT', table: 'issue_assignees' }, harmful: { verb: 'INSERT', table: 'issue_assignees' } }],
    isLater: true,
  },
  {
    names: ['race:deleteLabel+labelIssue:issue_label', 'race:deleteLabel+labelIssue:comment'],
    verdict: 'real',
    reason: 'The label is deleted after the check that it exists, so the issue and a comment refer to a missing label.',
    table: 'issue_label',
    causes: [{ first: { verb: 'SELECT', table: 'label' }, harmful: { verb: 'INSERT', table: 'issue_label' } }],
    isLater: true,
  },
  {
    names: ['race:labelIssue+labelIssue:label'],
    verdict: 'real',
    reason: "The UPDATE counts the label's issues in a snapshot from before its wait for the row, so two issues count as one.",
    table: 'label',
    causes: [{ harmful: { verb: 'UPDATE', table: 'label', has: 'num_issues' } }],
    isLater: true,
  },
  {
    names: ['error:labelIssue+labelIssue'],
    verdict: 'real',
    reason: 'Both requests find the issue without the label. The second insert breaks a unique index, and gets status 500.',
    table: 'issue_label',
    causes: [{ first: { verb: 'SELECT', table: 'issue_label' }, harmful: { verb: 'INSERT', table: 'issue_label' } }],
    isLater: true,
  },
];
