import { catalog } from '../../../i18n/admin/editor';
import { Checkbox } from '../../ui';
import type { Cursor } from '../json';
import { Columns, DurationField, NumberField, Section, Toggle } from './fields';
import { GroupProblems } from './problems';

/** The limit and the cooldown of wrong answers. A clue's empty fields are inherited from the hunt. */
export function Attempts({ at, inherited }: { at: Cursor; inherited?: Cursor }) {
  const [limit, cooldown] = [at.optional.at('limit'), at.optional.at('cooldown')];
  const fallback = inherited?.at('limit').value;
  const effective = limit.value ?? fallback;
  const field = (name: string) => ({ at: cooldown.optional.at(name), placeholder: catalog.form.default });
  const summary = typeof effective === 'number' ? catalog.attempts.summary(effective) : catalog.attempts.unlimited;
  return (
    <Section title={catalog.attempts.title} of={[at]} summary={summary}>
      <GroupProblems at={at} />
      {(typeof fallback === 'number' || limit.value === 'none') && (
        <Checkbox
          label={catalog.attempts.noLimit}
          value={limit.value === 'none'}
          onChange={(none) => limit.set(none ? 'none' : undefined)}
        />
      )}
      {limit.value !== 'none' && (
        <NumberField
          at={limit}
          label={inherited ? catalog.attempts.limit : catalog.attempts.limitEach}
          placeholder={typeof fallback === 'number' ? String(fallback) : catalog.attempts.unlimited}
        />
      )}
      <Toggle at={cooldown} label={catalog.attempts.cooldown} off="none" />
      {cooldown.value !== 'none' && (
        <Columns>
          <NumberField {...field('after')} label={catalog.attempts.after} />
          <DurationField {...field('base')} seconds label={catalog.attempts.base} />
          <NumberField {...field('factor')} label={catalog.attempts.factor} />
          <DurationField {...field('max')} label={catalog.attempts.max} />
        </Columns>
      )}
    </Section>
  );
}
