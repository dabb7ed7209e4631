/** Unix time that does not jump when somebody sets the clock of this machine. */
export const steadyUnixTime = (): number => performance.timeOrigin + performance.now();
