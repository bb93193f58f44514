import { Ellipsis, type LucideIcon } from 'lucide-preact';
import { useLayoutEffect, useRef, useState, type KeyboardEvent } from 'preact/compat';
import { Button, IconButton } from '../../ui/Button';

export interface MenuItem {
  label: string;
  icon?: LucideIcon;
  danger?: boolean;
  onSelect: () => void;
}

interface Props {
  label: string;
  /** With an icon the button shows its label. Without one it is an ellipsis. */
  icon?: LucideIcon;
  items: (MenuItem | false | undefined)[];
}

const GAP = 6;

/** A button that opens a list of actions: https://www.w3.org/WAI/ARIA/apg/patterns/menu-button/. */
export function Menu({ label, icon, items }: Props) {
  const [open, setOpen] = useState(false);
  const root = useRef<HTMLDivElement>(null);
  const list = useRef<HTMLDivElement>(null);
  const trigger = () => root.current!.querySelector('button')!;

  function close() {
    setOpen(false);
    trigger().focus();
  }

  // The list has a fixed position, so that a table that scrolls does not clip it.
  useLayoutEffect(() => {
    const menu = list.current;
    if (!menu) return undefined;
    const place = () => {
      const { top, bottom, right } = trigger().getBoundingClientRect();
      const fitsBelow = bottom + GAP + menu.offsetHeight < innerHeight;
      menu.style.top = `${Math.max(GAP, fitsBelow ? bottom + GAP : top - GAP - menu.offsetHeight)}px`;
      menu.style.left = `${Math.max(GAP, right - menu.offsetWidth)}px`;
    };
    place();
    menu.querySelector('button')?.focus({ preventScroll: true });
    const closed = new AbortController();
    const options = { capture: true, signal: closed.signal };
    addEventListener('scroll', place, options);
    addEventListener('pointerdown', ({ target }) => root.current?.contains(target as Node) || setOpen(false), options);
    return () => closed.abort();
  }, [open]);

  function onKeyDown(event: KeyboardEvent) {
    const buttons = [...list.current!.querySelectorAll('button')];
    const at = buttons.indexOf(document.activeElement as HTMLButtonElement);
    const next = { ArrowDown: (at + 1) % buttons.length, ArrowUp: at - 1, Home: 0, End: -1 }[event.key];
    if (next !== undefined) buttons.at(next)?.focus();
    else if (event.key === 'Escape' || event.key === 'Tab') close();
    else return;
    if (event.key !== 'Tab') event.preventDefault();
  }

  const props = { 'aria-haspopup': 'menu', 'aria-expanded': open, onClick: () => setOpen(!open) } as const;
  return (
    <div ref={root} className="menu">
      {icon ? (
        <Button icon={icon} {...props}>
          {label}
        </Button>
      ) : (
        <IconButton icon={Ellipsis} label={label} {...props} />
      )}
      {open && (
        // oxlint-disable-next-line jsx-a11y/interactive-supports-focus -- the items take the focus
        <div ref={list} className="menu-list" role="menu" aria-label={label} onKeyDown={onKeyDown}>
          {items.map(
            (item, i) =>
              item && (
                <button
                  key={i}
                  type="button"
                  role="menuitem"
                  tabIndex={-1}
                  className={item.danger ? 'danger' : undefined}
                  onClick={() => (close(), item.onSelect())}
                >
                  {item.icon && <item.icon />}
                  {item.label}
                </button>
              ),
          )}
        </div>
      )}
    </div>
  );
}
