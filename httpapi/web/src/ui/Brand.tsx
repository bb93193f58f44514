import { useLayoutEffect, useSyncExternalStore } from 'preact/compat';
import type { Hunt } from '../data/model';
import { Cell } from '../data/observable';
import { palette } from './palette';

const current = new Cell<Hunt['brand']>(undefined);

/** Gives the whole page a brand, if there is one, while the component is mounted. */
export function useBrand(brand: Hunt['brand']): void {
  useLayoutEffect(() => {
    if (!brand) return undefined;
    const { style, classList } = document.documentElement;
    const tokens = Object.entries(palette(brand.color));
    for (const [name, value] of tokens) style.setProperty(name, value);
    classList.toggle('branded', tokens.length > 0);
    current.set(brand);
    return () => {
      for (const [name] of tokens) style.removeProperty(name);
      classList.remove('branded');
      current.set(undefined);
    };
  }, [JSON.stringify(brand)]);
}

/** Returns the brand of useBrand. */
export function useCurrentBrand(): Hunt['brand'] {
  return useSyncExternalStore(current.subscribe, current.get);
}

/** The brand's cover, if it has one. */
export function BrandCover() {
  const url = useCurrentBrand()?.cover_url;
  return url ? <img className="brand-cover" src={url} alt="" /> : null;
}
