export { checkFolderLock, FileLock, isAlive } from './file-lock.ts';
