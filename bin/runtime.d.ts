export function isNewEnough(version: string, sources: boolean): boolean;
export function bundledNode(from: string): string | null;
export function refuseRuntime(message: string, args: readonly string[]): void;
export function withRuntime<T>(root: string, script: string, args: readonly string[], main: () => T): T | undefined;
