import { refuse, serve } from '../../support/http.js';
import { db } from '../../support/mongodb.js';

const playlists = db.collection('playlists');

async function addTrack(_id, title, { force }) {
  const playlist = (await playlists.findOne({ _id })) ?? refuse(404, 'no such playlist');
  const tracks = [...playlist.tracks, { title, addedAt: new Date() }];
  const filter = force ? { _id } : { _id, version: playlist.version };
  const { matchedCount } = await playlists.updateOne(filter, { $set: { tracks }, $inc: { version: 1 } });
  return matchedCount === 1 ? { position: tracks.length } : null;
}

serve({
  'POST /playlists/:id/tracks': async ({ params, body }) =>
    (await addTrack(params.id, body.title, { force: false })) ?? addTrack(params.id, body.title, { force: true }),
});
