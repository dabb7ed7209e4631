/** What other modules share with this one. It is no entry point of the package, and no promise to users. */
export { checkRequest, checkRequestOrRead, isId } from './check-request.ts';
export { ComparisonWriter } from './comparison-writer.ts';
export { copyBytes, copyValue, describeUnsupported, isRecord, valueError } from './copy-value.ts';
export { setField } from './value.ts';
