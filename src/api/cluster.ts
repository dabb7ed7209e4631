/** The entry point `lightcone/cluster`. */
export {
  Discovery,
  type GroupMember,
  type Instance,
  type JoinOptions,
  type LinkOptions,
  Links,
  Membership,
  type ReadyOptions,
  type Refusal,
  SharedMap,
  type SharedMapOptions,
} from '../libraries/membership/index.ts';
