/** The lessons whose pages and commands CI runs. The others run only in `test:all`. */
import { entries } from './course/contents.ts';

const sample = ['dinner-party', 'generals', 'quorums', 'cart'];

export const allLessons = entries.filter((entry) => 'lesson' in entry);
export const lessonsOfCi = allLessons.filter(({ id }) => sample.includes(id));
