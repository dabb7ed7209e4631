/** The encodings of etcd's API: protobuf in gRPC frames, and JSON. */
export { FrameReader } from './frames.ts';
export { fromJson, parseJson, toJson } from './json.ts';
export { decode, encode, encodeFrame, MalformedMessage } from './protobuf.ts';
