/** A call of gRPC to a stubbed host as the comparison reads it: with its messages as data, and the HTTP status that its own stands for. */
import { decodeProtobuf, GRPC, grpcStatusOf, type HostRequest, type ProtobufValue, statusOfCode } from '../../../wire/index.ts';
import { rawGrpcCallOf } from '../../runtime/network/stubbed-host.ts';

const ENVELOPE_BYTES = 5;

/** The comparison takes keys that are numbers for ids. */
function nameFields(value: ProtobufValue): unknown {
  if (typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(nameFields);
  return Object.fromEntries(Object.entries(value).map(([number, each]) => [`field${number}`, nameFields(each)]));
}

/** Several messages, or a compressed one, stay bytes. */
function decodeBody(bytes: Buffer): unknown {
  const isPlainMessage = bytes.length >= ENVELOPE_BYTES && bytes[0] === 0 && bytes.readUInt32BE(1) === bytes.length - ENVELOPE_BYTES;
  const message = isPlainMessage ? decodeProtobuf(bytes.subarray(ENVELOPE_BYTES)) : null;
  return message === null ? bytes.toString('hex') : nameFields(message);
}

/** Other requests stay as they are. */
export function decodeGrpcCall(request: HostRequest): HostRequest {
  const raw = rawGrpcCallOf(request);
  if (raw === undefined) return request;
  const status = request.status === 200 ? (statusOfCode(`GRPC_${grpcStatusOf(raw.code)}`) ?? 500) : request.status;
  return { ...request, method: GRPC, body: decodeBody(raw.body), status, answer: decodeBody(raw.answer) };
}
