export {
  type MemberBootstrap,
  MemberError,
  type MemberErrorReason,
  type MemberInfo,
  type MemberMachine,
  type MemberOptions,
  type MemberStats,
  type MemberTls,
} from './contract.ts';
export { hasMember } from './identity.ts';
export { Member } from './member.ts';
export { backupStream, readBackup } from './snapshot-file.ts';
