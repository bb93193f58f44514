import { b } from '../../../i18n/admin/editor';
import { Checkbox } from '../../ui';
import type { Cursor } from '../json';
import { Columns, DurationField, NumberField, Section, Toggle } from './fields';
import { GroupProblems } from './problems';

/** The limit and the cooldown of wrong answers. A clue's empty fields are inherited from the hunt. */
export function Attempts({ at, inherited }: { at: Cursor; inherited?: Cursor }) {
  const [limit, cooldown] = [at.optional.at('limit'), at.optional.at('cooldown')];
  const fallback = inherited?.at('limit').value;
  const effective = limit.value ?? fallback;
  const field = (name: string) => ({ at: cooldown.optional.at(name), placeholder: b.form.default });
  const summary = typeof effective === 'number' ? b.attempts.summary(effective) : b.attempts.unlimited;
  return (
    <Section title={b.attempts.title} of={[at]} summary={summary}>
      <GroupProblems at={at} />
      {(typeof fallback === 'number' || limit.value === 'none') && (
        <Checkbox
          label={b.attempts.noLimit}
          value={limit.value === 'none'}
          onChange={(none) => limit.set(none ? 'none' : undefined)}
        />
      )}
      {limit.value !== 'none' && (
        <NumberField
          at={limit}
          label={inherited ? b.attempts.limit : b.attempts.limitEach}
          placeholder={typeof fallback === 'number' ? String(fallback) : b.attempts.unlimited}
        />
      )}
      <Toggle at={cooldown} label={b.attempts.cooldown} off="none" />
      {cooldown.value !== 'none' && (
        <Columns>
          <NumberField {...field('after')} label={b.attempts.after} />
          <DurationField {...field('base')} seconds label={b.attempts.base} />
          <NumberField {...field('factor')} label={b.attempts.factor} />
          <DurationField {...field('max')} label={b.attempts.max} />
        </Columns>
      )}
    </Section>
  );
}
