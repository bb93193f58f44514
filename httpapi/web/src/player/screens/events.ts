import { fill, t } from '../../i18n';
import type { TeamEvent } from '../data';

/**
 * Returns the timeline's sentence for an event at the clue with the given title. Events that changed neither progress,
 * score nor time, such as wrong guesses without a price, have none, unless they concern the team's right to play or have a
 * reason.
 */
export function describeEvent(event: TeamEvent, clue: string): string | undefined {
  const words = t.timeline;
  const sentence = words.events[event.type as keyof typeof words.events];
  if (sentence) return fill(sentence, { clue, form: event.form ?? 'photo' });
  switch (event.type) {
    case 'rejudged':
      if (event.after === event.before)
        return event.after === 'solved' ? words.rejudged.moved({ clue }) : words.rejudged.parts({ clue });
      if (event.after === 'solved') return words.rejudged.solved({ clue });
      return event.before === 'solved' ? words.rejudged.revoked({ clue }) : words.rejudged.parts({ clue });
    case 'updated':
      if (event.status === 'disqualified' || event.status === 'active') return words.statuses[event.status];
      if (event.reason) return words.statuses.changed;
      break;
    case 'adjustment':
      return fill(words.adjustments[event.kind as keyof typeof words.adjustments] ?? words.corrected, { clue });
    case 'submission':
      if (event.verdict === 'correct') return words.solved({ clue });
  }
  if (event.points === 0 && !event.penalty) return undefined;
  if (event.type !== 'submission') return words.corrected;
  return event.verdict === 'incorrect' ? words.wrong({ clue }) : words.guess({ clue });
}
