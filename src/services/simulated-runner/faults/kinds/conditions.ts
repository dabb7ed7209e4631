/** What the kinds of fault commonly ask of a program, and of the place at which they are aimed. */
import { SEND_MAIL, type ServiceRequest } from '../../../wire/index.ts';
import type { FaultTargets } from '../fault-kind.ts';
import type { Place } from '../survey.ts';

export const always = (): boolean => true;
export const hasRealDatabase = ({ realDatabases }: FaultTargets): boolean => realDatabases.length > 0;
export const hasPeers = (targets: FaultTargets): boolean => allNodes(targets).length > 1;

export const instances = ({ services }: FaultTargets): readonly string[] => services;
export const allNodes = ({ services, databases, hosts }: FaultTargets): readonly string[] => [...services, ...databases, ...hosts];

export const isOpening = ({ kind }: ServiceRequest): boolean => kind === 'connect' || kind === 'login';
export const isAfterOpening = ({ request }: Place): boolean => !isOpening(request);
/** The mail server is no node, so it cannot be cut off. */
export const isAtNode = (place: Place): boolean => isAfterOpening(place) && place.request.statement !== SEND_MAIL;
export const isAtRealDatabase = ({ peer, request }: Place, { realDatabases }: FaultTargets): boolean =>
  realDatabases.includes(peer) && request.kind !== 'connect';
