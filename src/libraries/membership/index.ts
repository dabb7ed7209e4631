export { Discovery, type Instance } from './discovery.ts';
export { type LinkOptions, Links } from './links.ts';
export { type GroupMember, type JoinOptions, Membership } from './membership.ts';
export type { Refusal } from './packet.ts';
export type { ReadyOptions } from './readiness.ts';
export { SharedMap, type SharedMapOptions } from './shared-map.ts';
