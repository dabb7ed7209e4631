/** What the tests of several modules need from this module. */

export { Assembler, pieceFrom, split } from './nats-pieces.ts';
export { type Channel, folderChannel, httpChannel, natsChannel, webSocketChannel } from './testing-channels.ts';
