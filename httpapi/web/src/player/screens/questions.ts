/** The team's questions to the organizers, derived from its timeline. */

import type { TeamEvent } from '../data';

export interface Question {
  asked: TeamEvent;
  /** The event that answered or dismissed it, unless the organizers have reopened it since. */
  reply?: TeamEvent;
}

/** Returns the questions, oldest first. */
export function questions(timeline: TeamEvent[]): Question[] {
  const byItem = new Map<string | undefined, Question>();
  for (const event of timeline) {
    const question = byItem.get(event.item);
    if (event.type === 'question') byItem.set(event.item, { asked: event });
    else if (question) question.reply = event.type === 'question_reopened' ? undefined : event;
  }
  return [...byItem.values()];
}
