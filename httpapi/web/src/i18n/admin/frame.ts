/** The messages of the console's frame and shared components. Each page has a catalog of its own beside this one. */
export const text = {
  product: 'Cairn',
  home: 'Cairn: home of the console',
  retention: {
    warning: (date: string) => `Any remaining photos and personal data will be erased from ${date}.`,
    details: 'Save what you need',
    short: (date: string) => `Erasure: ${date}`,
  },
  unscheduled: {
    warning: (time: string) => `This hunt is a draft, so it will not start by itself at ${time}.`,
    action: 'Schedule it',
  },
  navigation: 'Console',
  skip: 'Skip to content',
  sections: {
    hunts: 'Hunts',
    cluster: 'Cluster',
    audit: 'Audit log',
    build: 'Build',
    teams: 'Teams',
    live: 'Live',
    inbox: 'Inbox',
    results: 'Results',
  },
  playerApp: 'Player app',
  bigScreen: 'Big screen',
  roles: { admin: 'Admin', organizer: 'Organizer', judge: 'Judge', display: 'Screen', team: 'Team' },
  phase: { draft: 'Draft', upcoming: 'Upcoming', running: 'In progress', paused: 'Paused', over: 'Ended' },
  connection: { connecting: 'Connecting', live: 'Online', polling: 'Polling', offline: 'Offline' },
  offline: 'The server is unreachable. What you see may be out of date.',

  notLoaded: 'This could not be loaded',
  notFound: 'There is no such page',
  notFoundHelp: 'The link may be wrong, the hunt may have been deleted, or your token may not give access to it.',
  toHunts: 'Show all hunts',
  toYourHunt: 'Go to your hunt',
  crashed: 'This page could not be shown',
  crashedHelp: 'Check your connection and reload.',

  copied: 'Copied',
  undo: 'Undo',
  undone: 'Undone.',
  typeToConfirm: (phrase: string) => `Type ${phrase} to confirm`,

  openItems: (n: number) => `, ${n} open`,

  address: {
    loopback: {
      title: (host: string) => `Phones cannot reach ${host}.`,
      help: 'Join links and printed QR codes contain this address, which works only on this computer.',
    },
    insecure: {
      title: (host: string) => `At ${host}, phones have no scanner, location or offline play.`,
      help: 'Browsers allow these only over HTTPS. Players can still type answers, and scan codes with their camera app.',
    },
    what: 'What to do',
    network:
      'To play on your Wi-Fi, open the console at the address that the server printed after “Organizers open”, and print from there.',
    publicUrl: 'Restart the server with the address at which players reach it as its --public-url.',
    https: 'For HTTPS, restart the server with one of these options before you print:',
    flags: [
      ['--acme-domain NAME', 'A free, automatic certificate. It needs a DNS name, and ports 80 and 443.'],
      ['--public-url https://NAME', 'A tunnel or a proxy that serves HTTPS in front of the server.'],
      ['--tls-cert FILE --tls-key FILE', 'A certificate that you already have.'],
    ],
  },

  account: {
    open: (role: string) => `${role}: account and settings`,
    scope: (role: string, hunt?: string) =>
      role === 'admin'
        ? 'You can manage all hunts, the cluster and its tokens.'
        : `You can ${role === 'judge' ? 'work on the inbox of' : 'manage'} ${hunt ? `the hunt ${hunt}` : 'all hunts'}.`,
    expires: (time: string) => `Your token expires: ${time}.`,
    theme: 'Theme',
    themes: { system: 'Automatic', light: 'Light', dark: 'Dark' },
    api: 'API reference',
    signOut: 'Sign out',
    unsaved: (hunts: string) => `Signing out discards your unsaved changes to ${hunts}.`,
  },

  signIn: {
    title: 'Organizer’s console',
    intro: 'Build a hunt, add teams and follow their play.',
    token: 'Token or sign-in link',
    action: 'Sign in',
    where: 'Where do I get a token?',
    whereHelp: [
      'If you started this server, it printed a sign-in link at its first start, or wrote the token to its --admin-token-file. If that is lost, run “cairn token create --role admin --data DIR” on the server, with its data directory.',
      'Otherwise, ask an admin or the hunt’s organizer for a sign-in link.',
    ],
    wrongToken: 'That token is not valid here. It may be incomplete, expired or revoked.',
    teamToken: 'That is a team’s token. The console needs the token of an admin, an organizer or a judge.',
    displayToken: 'That token only shows the big screen. Open its link on the screen instead.',
    noCookie: 'This browser did not keep the session. Allow cookies for this site, and use its public address.',
    unreachable: 'The server is not available. This page keeps trying.',
    expired: 'Your session has ended',
    expiredHelp: 'Sign in again to continue. Nothing that you entered on this page is lost.',
  },

  replace: {
    title: 'Switch to another sign-in?',
    who: (role: string, hunt?: string) => (hunt ? `${role} of ${hunt}` : role),
    help: (current: string, next: string) =>
      `You are signed in as ${current}. This link signs you out, and in as ${next}.`,
    warning: 'Switch only if you trust the sender. To switch back, you need your own link or token again.',
    action: 'Switch',
  },

  /** What the dialogs for a hunt's judges and screens have in common. */
  access: {
    link: 'Link',
    copy: 'Copy link',
    lifetime: 'These links stop working when the token of the person who made them expires or is revoked.',
    revoke: 'Revoke',
    revokeLabel: (name: string) => `Revoke ${name}`,
  },

  errors: {
    offline: 'The server is unreachable. Check your connection and try again.',
    unauthenticated: 'Your session has ended. Sign in and try again.',
    precondition_failed: 'Another editor changed the hunt first. Review the changes and try again.',
    rate_limited: 'There were too many requests. Wait a moment and try again.',
    overloaded: 'The server is busy. Nothing was changed; try again in a moment.',
    outcome_unknown: 'The server did not confirm that. It may have been applied; try again.',
    internal: 'Something went wrong. Try again, and check the server’s log if it keeps happening.',
  },
};
