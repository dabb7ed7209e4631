export { fileError, MEGABYTE, readInputFile } from './input-file.ts';
