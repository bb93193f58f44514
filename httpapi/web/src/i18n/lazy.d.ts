/** See LAZY_GROUPS in build/messages.ts. */
declare module 'virtual:messages/*';
