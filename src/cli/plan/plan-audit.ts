/** `lightcone plan audit FILE` holds a plan to rules, and makes a roadmap of what it finds. */
import { exitCodes } from '../../base/core/index.ts';
import { audit, type ChecklistPoint, checklistOf, type Finding, type Plan, type Severity } from '../../production/plan/index.ts';
import { counted } from '../shell/report.ts';
import type { Report, Section } from '../shell/sections.ts';

const times: { readonly [severity in Severity]: string } = { error: 'Now', warning: 'Next quarter', note: 'Later' };

const upper = (text: string): string => `${text[0]?.toUpperCase()}${text.slice(1)}`;

const findingText = ({ rule, what }: Finding, i: number): string =>
  `${i + 1}. ${rule.name}: ${what}. ${upper(rule.because)}. ${upper(rule.remedy)} (${rule.source}).`;

const pointText = ({ point, done, missing }: ChecklistPoint): string => (done ? `done: ${point}` : `open: ${point} (${missing[0]})`);

/** The exit code is 1 where a rule of severity error is broken. */
export function audited(plan: Plan): Report {
  const findings = audit(plan);
  const points = checklistOf(findings, plan);
  const roadmap = (Object.keys(times) as Severity[]).flatMap((severity): Section[] => {
    const own = findings.filter(({ rule }) => rule.severity === severity);
    return own.length === 0 ? [] : [{ title: `${times[severity]} (${severity})`, lines: own.map(findingText) }];
  });
  const errors = findings.filter(({ rule }) => rule.severity === 'error').length;
  return {
    headline: `${plan.name}: ${counted(errors, 'error')}, ${counted(findings.length - errors, 'other finding')}, ${points.filter((point) => point.done).length} of ${points.length} points done.`,
    sections: [{ title: 'Checklist', lines: points.map(pointText) }, ...roadmap],
    json: {
      errors,
      checklist: points,
      findings: findings.map(({ rule: { find: _, ...rule }, what }) => ({ ...rule, what, when: times[rule.severity] })),
    },
    exit: errors > 0 ? exitCodes.violation : exitCodes.pass,
  };
}
