/** Passes the messages of a connection through the login of MongoDB, and presents the proxy as the only member of the replica set. */
import type { Rewriter } from '../../shared/rewriting-stream.ts';
import { type MongodbLogin, rewriteHello } from '../login.ts';
import { type Document, mongodbSplitter } from '../protocol/messages.ts';

/** `member` is `HOST:PORT`. It is null for a Unix socket, whose client sees a server without a replica set. */
export function createLoginRewriter(login: MongodbLogin, member: string | null, replicaSet: string): Required<Rewriter> {
  const [requests, replies] = [mongodbSplitter(), mongodbSplitter()];
  const set = member === null ? {} : { setName: replicaSet, hosts: [member], primary: member, me: member };
  // Drop `topologyVersion`: it makes drivers long-poll `hello`, and that poll times out once the server's date is set back.
  const replaceSet = ({ setName, hosts, primary, me, topologyVersion, ...rest }: Document): Document => ({ ...set, ...rest });
  return {
    fromClient: (piece, sendReply) =>
      requests.add(piece).filter((message) => {
        const reply = login.replyTo(message);
        if (reply !== null) sendReply(reply);
        return reply === null;
      }),
    toClient: (piece) => replies.add(piece).map((message) => rewriteHello(message, replaceSet)),
  };
}
