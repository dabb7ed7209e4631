export { type Migrator, type Project, readProject, usesSql } from './project.ts';
export type { FoundService } from './services.ts';
export type { Start } from './start-script.ts';
