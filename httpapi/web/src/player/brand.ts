import { useEffect } from 'preact/compat';
import type { Hunt } from '../data/model';
import { Cell } from '../data/observable';
import { useBrand } from '../ui/Brand';
import { useCell } from './storage';

/** The brand that a team card has shown. A private hunt cannot be read before joining. */
export const invitedBrand = new Cell<Hunt['brand']>(undefined);

/** Applies the hunt's brand, also to the icons, which the page of a private hunt arrives without. */
export function useAppBrand(hunt: Hunt | undefined): void {
  const [invited] = useCell(invitedBrand);
  const brand = hunt ? hunt.brand : invited;
  useBrand(brand);
  useEffect(() => {
    const set = (selector: string, name: string, value: string) =>
      document.querySelectorAll(selector).forEach((element) => element.setAttribute(name, value));
    if (brand?.color) set('meta[name=theme-color]', 'content', brand.color);
    if (brand?.logo_url) set('link[rel$=icon]', 'href', `${brand.logo_url}?icon=192`);
  }, [brand?.color, brand?.logo_url]);
}
