/** Renders TeX as MathML. Only a text with a formula loads this module. */

import temml from 'temml';
import 'temml/dist/Temml-Local.css';
import './math.css';

/** Macros can expand exponentially. */
const definition = /\\([gex]?def|(future)?let|(new|renew|provide)command)(?![a-zA-Z])/;

/** Temml allocates as many columns as alignat asks for. A name that is not plain could expand to that one. */
const unboundedEnvironment = /\\begin(?![a-z]|\s*\{((?!align(ed)?at)[a-z]+\*?|align(ed)?at\*?\}\s*\{\d\d?)\})/i;

/** These render an argument up to three times, so nesting them is exponential. The arrows are those of \ce. */
const repeating = /\\(cancelto|(math)?llap|equilibrium)|<=>>|<<=>/g;
const maxRepeating = 4;

/**
 * What all formulas on a page may cost together. One costs its characters or its MathML elements, whichever are
 * more. A limit for each formula would not do, because a text can have any number of them.
 */
const pageBudget = 20_000;

/** What the formulas on the page have cost, including those that were not valid. */
const costs = new Map<HTMLElement, number>();

function remainingBudget(): number {
  let remaining = pageBudget;
  for (const [element, cost] of costs) {
    if (element.isConnected) remaining -= cost;
    else costs.delete(element);
  }
  return remaining;
}

/** Returns how many characters Temml may have to render for a formula, counting repetitions. */
function worstCase(tex: string): number {
  const repetitions = (tex.match(repeating) ?? []).length;
  if (definition.test(tex) || unboundedEnvironment.test(tex) || repetitions > maxRepeating) return Infinity;
  return tex.length * 3 ** repetitions;
}

/** The largest size that a formula can ask for, in em and in pt. */
const maxSize: [number, number] = [10, 100];

interface TreeNode {
  attributes?: Record<string, string>;
  style?: Record<string, string>;
  children?: TreeNode[];
}

/** The pages' policy blocks style attributes, but not the style property. An id could shadow one of the page's. */
function restrict(node: TreeNode): void {
  if (node.attributes?.style) node.style = { cssText: node.attributes.style, ...node.style };
  delete node.attributes?.style;
  delete node.attributes?.id;
  node.children?.forEach(restrict);
}

function countNodes(node: TreeNode): number {
  return (node.children ?? []).reduce((sum, child) => sum + countNodes(child), node.attributes ? 1 : 0);
}

/** Renders the formula in an element if the budget allows it, and returns what the attempt has cost. */
function renderFormula(element: HTMLElement, budget: number): number {
  const [, signs, tex] = /^(\$\$?)([^]{1,4000})\1$/.exec(element.textContent) ?? [];
  if (!tex || worstCase(tex) > budget) return 0;

  const displayMode = signs === '$$';
  try {
    const tree = temml.__renderToMathMLTree(tex, { displayMode, maxSize, throwOnError: true, trust: false });
    const cost = Math.max(tex.length, countNodes(tree));
    if (cost > budget) return cost;

    restrict(tree);
    element.replaceChildren(tree.toNode());
    if (displayMode) {
      element.className = 'math-display';
      element.tabIndex = 0; // it may scroll
    }
    return cost;
  } catch {
    return worstCase(tex);
  }
}

/** Renders the formulas of a text. One that is not valid, or exceeds the page's budget, stays as it was written. */
export function renderMath(elements: Iterable<HTMLElement>): void {
  let budget = remainingBudget();
  for (const element of elements) {
    const cost = renderFormula(element, budget);
    budget -= cost;
    if (cost > 0) costs.set(element, cost);
  }
}
