/** For `eventually`. TCP gives up on a silently dropped connection after about 15 minutes. */
export const RECOVERY = { timeoutMs: 20 * 60_000 };
