/** Replaces uploaded files by samples. Browsers omit or garble their bytes, and a file may hold anything. */
import { parseJson } from '../../../base/core/index.ts';
import { bodyOf, bytesOf, contentTypeOf, type Header, type RequestMessage } from '../entry.ts';

interface Sample {
  readonly type: string;
  readonly name: string;
  /** One character for each byte. */
  readonly bytes: string;
}

const PNG = atob('iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mNk+M9QDwADhgGAWjR9awAAAABJRU5ErkJggg==');
const PDF = `%PDF-1.4
1 0 obj<</Type/Catalog/Pages 2 0 R>>endobj
2 0 obj<</Type/Pages/Kids[3 0 R]/Count 1>>endobj
3 0 obj<</Type/Page/Parent 2 0 R/MediaBox[0 0 9 9]>>endobj
trailer<</Root 1 0 R>>
%%EOF
`;
const FILE_TYPE = /^(image|audio|video)\/|^text\/(plain|csv|markdown)|octet-stream|pdf|zip/;

function sampleFor(type: string, name: string): Sample {
  const extension = /\.[a-z\d]{1,5}$/i.exec(name)?.[0].toLowerCase() ?? '';
  if (type.startsWith('image/') || /png|jpe?g|gif|webp/.test(extension) || type + extension === '')
    return { type: 'image/png', name: 'sample.png', bytes: PNG };
  const bytes = /pdf/.test(type + extension) ? PDF : /json/.test(type + extension) ? '{}' : 'sample\n';
  return { type: type || 'application/octet-stream', name: `sample${extension}`, bytes };
}

const filePart = (field: string, { name, type, bytes }: Sample): string =>
  `\r\nContent-Disposition: form-data; name="${field}"; filename="${name}"\r\nContent-Type: ${type}\r\n\r\n${bytes}\r\n`;

function replaceFile(part: string): string {
  const [head = ''] = part.split('\r\n\r\n', 1);
  const [field = 'file', name, type = ''] = [/[; ]name="?([^";\r]*)/i, /filename\*?="?([^"\r]*)/i, /content-type: *(.*)/i].map(
    (pattern) => pattern.exec(head)?.[1],
  );
  const isUnusedInput = name === '' && part.slice(head.length).trim() === '';
  return name === undefined || isUnusedInput ? part : filePart(field, sampleFor(type, name));
}

/** Null if the body has a format in which secrets cannot be found. */
export function withSampleFiles(request: RequestMessage): RequestMessage | null {
  const type = contentTypeOf(request);
  const withBytes = (bytes: string): RequestMessage => ({ ...request, ...bodyOf(Buffer.from(bytes, 'latin1')) });
  const boundary = /^multipart\/.*boundary="?([^";]+)/i.exec(type)?.[1];
  if (boundary !== undefined) {
    const recorded = bytesOf(request).toString('latin1');
    const lines = recorded.includes('\r\n') ? recorded : recorded.replaceAll('\n', '\r\n');
    const parts = lines
      .split(`--${boundary}`)
      .slice(1)
      .filter((part) => part.includes('\r\n\r\n'))
      .map(replaceFile);
    // Playwright has nothing of a form that holds a file.
    const field = /\/(image|avatar|photo|picture|logo|cover)s?\/?(\?|$)/.exec(request.path)?.[1] ?? 'file';
    return withBytes(['', ...(parts.length > 0 ? parts : [filePart(field, sampleFor('', ''))]), '--\r\n'].join(`--${boundary}`));
  }
  const isText = request.body === '' || type.includes('urlencoded') || parseJson(request.body) !== undefined;
  if (isText && !request.isBinary && (request.method === 'GET' || type.startsWith('text/plain') || !FILE_TYPE.test(type))) return request;
  if (!FILE_TYPE.test(type)) return null;
  const sample = sampleFor(type, '');
  return {
    ...withBytes(sample.bytes),
    headers: request.headers.map(([name, value]): Header => [name, name === 'content-type' ? sample.type : value]),
  };
}
