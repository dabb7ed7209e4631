/** The marks by which the monitor recognises a fence of `lightcone recover`. */

/** PostgreSQL: the name of a synchronous standby that does not exist. */
export const FENCE_STANDBY = 'lightcone_fence';
/** PostgreSQL: the one database that a fenced server still admits logins to. */
export const FENCE_DATABASE = 'template1';
/** Redis: the value of `min-replicas-to-write`, which no primary reaches. */
export const FENCE_REPLICAS = 1_000_003;
/** etcd: the member that its CORRUPT alarm names, which does not exist. In hexadecimal it spells "light". */
export const FENCE_MEMBER = '465624852596';

/** In words that follow the server's name. */
export const FENCED = 'is fenced by `lightcone recover`';
