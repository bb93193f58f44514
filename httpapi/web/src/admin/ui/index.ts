/** The components that the console's pages share, in addition to those of src/ui. */

import './ui.css';

export { ActionButton, useToastedAction } from './ActionButton';
export { AddressWarning } from './AddressWarning';
export { ConfirmAction, FormDialog } from './dialogs';
export { Checkbox, CopyButton, SearchBox, Select, TextArea } from './inputs';
export { Loaded, Page, Panel, PhaseChip, Stat, Stats } from './layout';
export { Menu } from './Menu';
export { NumberInput } from './NumberInput';
export { Table, type Column } from './Table';
export { TimeInput, timeInput } from './TimeInput';
export { attempt, toast } from './toast';
