/** What a condition's message advises, as data. Screens read this, and never the message, which may quote any text. */
import * as Type from 'typebox';
import { listOf, text } from './schema.ts';

const step = Type.Object(
  {
    words: Type.Optional(text('The words that introduce the command.', 1024)),
    command: text('A command for a shell. It is made of names alone.', 4096),
  },
  { description: 'One command.' },
);

const entry = Type.Object(
  {
    condition: text('The type of the condition. Stalled and Reconciling share the entry of Progressing.', 316),
    words: Type.Optional(text('The message without its commands. Absent: it has none.', 4096)),
    steps: Type.Optional(listOf(step, { description: 'The commands.', maxItems: 16 })),
    about: Type.Optional(text('The object whose status the message quotes, as Kind/name.', 512)),
  },
  { description: 'The advice of one condition.' },
);

export const adviceStatus = Type.Optional(
  listOf(entry, {
    description: 'The parts of the messages of the conditions Progressing and UsersReady, for programs.',
    maxItems: 16,
    keys: ['condition'],
  }),
);

export type Advice = Readonly<Omit<Type.Static<typeof entry>, 'condition'>>;
