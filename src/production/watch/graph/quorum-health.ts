/** Do enough servers answer for a majority? */
import { hasAnswered, type View } from '../polling/view.ts';

export interface QuorumHealth {
  readonly quorumHealthy: boolean;
  readonly responsiveNodes: number;
  /** The size of a majority. */
  readonly requiredQuorum: number;
  /** A leader acknowledges writes, and a majority answers. */
  readonly canAcceptWrites: boolean;
}

export function quorumHealthOf(views: readonly View[]): QuorumHealth {
  const answers = views.filter(hasAnswered);
  const requiredQuorum = Math.floor(views.length / 2) + 1;
  const quorumHealthy = answers.length >= requiredQuorum;
  const leads = answers.some(({ role, heldBack }) => role === 'primary' && heldBack === null);
  return { quorumHealthy, responsiveNodes: answers.length, requiredQuorum, canAcceptWrites: quorumHealthy && leads };
}
