// Types that the JSDoc comments share. `Api` has those fields of Sources/State/Model that the page reads.

type Child = import('./ui/element.js').Child;
type Children = Child[];
type Labels = Record<string, string>;
type Tone = 'good' | 'busy' | 'change' | 'warning' | 'bad' | 'idle';
interface State { tone: Tone; text: string }
interface Query<T> { value?: T; error?: Error }
/** In milliseconds. */
interface TimeRange { since?: number; until?: number }
/** Evenly spaced in time, and null where nothing is known. */
type Values = (number | null)[];
/** `least` is the top of the scale of a chart with tiny values. */
interface Unit { format: (value: number) => string; least: number; isBinary?: boolean }

interface JSON { rawJSON(text: string): unknown }

/** qrcode-generator, which is loaded as a classic script. */
declare function qrcode(version: number, level: string): {
  addData(text: string): void; make(): void; createDataURL(cellSize: number): string;
};

/** xterm.js, as far as its versions 3 and 5 agree. Version 3 has `on`, and version 5 `onData`. */
declare class Terminal {
  constructor(options: object);
  cols: number;
  rows: number;
  open(parent: HTMLElement): void;
  write(text: string): void;
  resize(columns: number, rows: number): void;
  focus(): void;
  attachCustomKeyEventHandler(handler: (event: KeyboardEvent) => boolean): void;
  dispose(): void;
  on(event: 'data', listener: (text: string) => void): void;
  onData?(listener: (text: string) => void): void;
}

declare namespace Api {
  type Access = 'read' | 'write' | 'admin';
  interface Rule { kind: string; access: Access; labels?: string[]; prefix?: string; key?: string }
  interface Caller { Name: string; ReadOnly: boolean; Policy?: { rules: Rule[] } }

  interface User {
    ID: string; Name: string; Email?: string; Groups: string[]; Login: string; LastLoginAt?: string;
    Roles: { Name: string; Stacks?: string[]; Domains?: string[] }[];
    Invitation?: string; Dashboard?: string;
  }

  interface Change {
    Kind?: 'node' | 'service' | 'release' | 'task'; Set?: any[]; Removed?: string[];
    Mark?: 'overview' | 'complete'; Stale?: string[]; Leader?: string;
  }

  interface Stored { ID: string; Version: { Index: number }; CreatedAt: string; UpdatedAt: string }

  interface Node extends Stored {
    Spec: { Labels?: Labels; Role: string; Availability: 'active' | 'pause' | 'drain' };
    Description: {
      Hostname: string;
      Platform: { OS?: string; Architecture?: string };
      Resources: { NanoCPUs?: number; MemoryBytes?: number };
      Engine: { EngineVersion: string };
      SiteEnd?: { LocalAddr?: string; Hosts: string[] };
    };
    Status: { State: string; Message?: string; Addr?: string };
    ManagerStatus?: { Leader?: boolean; Reachability: string };
  }

  interface ServiceSpec {
    Name: string;
    Labels?: Labels;
    Mode?: { Replicated?: { Replicas?: number }; Global?: {}; ReplicatedJob?: {}; GlobalJob?: {} };
    TaskTemplate: {
      ContainerSpec: {
        Image: string;
        Mounts?: { Type?: string; Source?: string; Target: string }[];
        Env?: string[];
        Healthcheck?: { Test?: string[] };
        Secrets?: { SecretName: string; File?: { Env?: string } }[];
        Configs?: { ConfigName: string }[];
      };
      RestartPolicy?: { Condition?: string };
      Placement?: { Constraints?: string[] };
      ForceUpdate?: number;
    };
  }

  interface Service extends Stored {
    Spec: ServiceSpec;
    Endpoint: { Ports?: { PublishedPort?: number; TargetPort: number; Protocol?: string }[] };
    UpdateStatus?: { State: string; StartedAt?: string; Message?: string; AwaitsPromotion?: boolean };
    ServiceStatus: { RunningTasks: number; DesiredTasks: number; CompletedTasks: number; VolumeWaits?: string[] };
    JobRuns?: JobRun[];
    Sleep?: { Phase: string; Obstacle?: string };
  }

  interface ServiceVersion extends Stored {
    Number: number; Spec: ServiceSpec; Author?: string; Reason: string;
    Worked?: boolean; Present?: boolean; Missing?: string[];
  }

  interface UnlistedReport {
    Connections: { From: string; To: string; Port?: string; Denied: boolean; Count: number; LastSeen: string }[];
    MissingNodes: number;
  }

  interface Step {
    Action: 'create' | 'replace' | 'stop' | 'stay' | 'wait';
    Task: string; Node?: string; FormerNode?: string; Reason?: string; AfterPromotion?: boolean;
  }
  interface ServicePlan { Steps: Step[]; Warnings: string[]; Image?: string }

  /** As the stream of changes has it. */
  interface Task {
    ID: string; ServiceID: string; NodeID?: string; Slot?: number; State: string; DesiredState: string;
    Since: string; CreatedAt: string; Err?: string; ExitCode?: number; Unhealthy?: boolean;
    Reason?: string; FailedReadiness?: string; LeaderTerm?: number;
  }

  interface TaskDetail extends Stored {
    Spec: ServiceSpec['TaskTemplate'];
    Status: { FailedCheck?: string; ContainerStatus?: { ContainerID?: string } };
    NetworksAttachments?: { Network: { Spec: { Name: string } }; Addresses: string[] }[];
    BoundVolumes?: string[];
  }

  interface Placement { Nodes: { NodeID: string; Node: string; Rank?: number; Reasons: string[] }[] }

  interface Release extends Stored {
    Stack: string; Number: number; Origin: number; Author?: string; Reason: string; Labels?: Labels;
    State: 'applying' | 'settling' | 'done' | 'failed' | 'replaced'; Incomplete?: number; Checkout?: string;
    Source?: { Commit: string; Branch?: string }; Failure?: string; Successor?: number; Template?: string;
  }
  interface Variable { Value: string; Secret: boolean }
  interface CommandValue { Service: string; Path: string[]; Value: string }
  interface StackSettings {
    Stack: { Variables: Record<string, Variable>; Logins?: Labels; Upstream?: { URL: string; Problem?: string } };
    OverrideFile?: string; CommandValues?: CommandValue[]; EditableServices?: string[];
    VariableStatuses?: Record<string, 'applied' | 'pending' | 'withheld' | 'overridden' | 'unused'>;
  }
  interface StackSource {
    Project: string; HiddenValues: string[]; Template?: { Compose: string; Settings: string }; Inputs?: ProjectInputs;
  }
  interface ProjectInputs { Folder: string; Request: { Files: string[] }; Files: Labels; Variables: Labels }
  interface Template {
    ID: string; Name?: string; Version?: string; Description?: string; Tags?: string[]; BuiltIn?: boolean;
  }
  interface NewerImages {
    ID: string; LookedAt: string; Digest?: string; Tags: string[]; Problem?: string; Update?: string; Obstacle?: string;
  }
  interface ReleaseProgress { Release: Release; Lines: { Text: string; Warning: boolean }[] }

  interface Remark { File?: string; Line?: number; Message: string }
  interface Difference { Path: string; Text: string }
  interface StackChange {
    Action: 'create' | 'update' | 'remove' | 'keep'; Kind: string; Name: string;
    Differences?: Difference[]; Steps?: Step[];
  }
  interface StackPlan {
    Errors?: Remark[]; Hazards?: string[]; Warnings?: Remark[]; Changes?: StackChange[]; Release?: unknown;
  }

  interface JobRun {
    Number: number; Cause: string; State: string; StartedAt: string; EndedAt?: string;
    Message?: string; TaskID?: string; Parameters?: Labels;
  }
  interface Job { ID: string; Name: string; Schedule?: string; NextRun?: string; Parameters?: string; Runs: JobRun[] }

  interface Alert {
    ID: string; Kind: string; Severity: 'critical' | 'warning'; Since: string; Reason: string;
    Object: { Type: string; ID: string; Name: string; Stack?: string };
    Action?: string; Command?: string; SilencedUntil?: string;
  }

  interface Receiver { Name: string; Type: string; URL: string; To?: string[]; Failure?: string }
  interface ProxySettings { Directory: string; AcceptTerms?: boolean; Email?: string; Challenge?: string }

  interface Usage {
    ID: string; NanoCPUs?: number; CPULimit?: number; MemoryBytes?: number; MemoryLimit?: number;
    Requests?: number; Errors?: number;
  }

  interface Route {
    Route: string; URL: string; ServiceID: string; Service: string; Tasks: string[]; Protections?: string[];
    Redirect?: string; Maintenance: boolean; Asleep?: boolean; Waking?: boolean; Problem?: string;
    Certificate?: { Issuer: string; ExpiresAt?: string; Problem?: string };
  }

  interface Volume {
    Name: string; Driver: string; NodeID: string; Node: string; Size?: number; Status: string; Users: string[];
    Labels?: Labels; Copies?: { Node: string; Age?: number; Status: string }[]; Warning?: string;
  }
  interface DataPlace {
    Service: string; Path: string; Kind: string; Source?: string; Node?: string; Size?: number; Copies: string[];
    LastBackup?: string; NotSaved?: string; LastDrill?: string; DrillResult?: string; Archive?: Archive;
  }
  interface Archive {
    Service: string; State: string; Target?: string; Since?: string; Until?: string; Problem?: string;
    LastDrill?: string; DrillResult?: string; DrillError?: string; Warning?: string;
  }
  interface TaskReport { ID: string; Note?: string; Problems: string[]; Failure?: string }
  interface VolumeOperation {
    ID: string; Kind: string; Volumes: string[]; Slots: string[]; Source: string; Target: string;
    Phase: 'waiting' | 'copying' | 'stopping' | 'finishing' | 'done' | 'failed';
    Error?: string; Size?: number; Received?: number;
  }
  interface Snapshot { ID: string; Name?: string; Kind: string; CreatedAt: string }
  interface VolumeBackup extends Stored {
    BackupID: string; Hostname: string; Method: string; Volume: { Size?: number };
  }
  interface Backup {
    ID: string; CreatedAt: string; Phase: string; Volumes: number; Size: number; Failures: string[]; LeftOut?: string[];
    Only?: string; Pin?: string; Warnings?: string[];
  }
  interface Backups {
    Settings?: { Enabled?: boolean; Target?: { URL?: string }; Schedule?: string; TimeZone?: string; WeeklyDrills?: boolean };
    NextAt?: string; Backups: Backup[]; Steps: { Subject: string }[]; Warnings: string[]; Archives?: Archive[];
  }
  interface Drill {
    ID: string; Stack: string; KeptAs?: string; BackupID?: string; Phase: string; Time: string; Result?: string;
    Reason?: string; Notes: string[]; RestoreSeconds?: number;
  }

  interface Image { Id: string; Digest: string; RepoTags: string[]; RepoDigests?: string[]; Size: number; Nodes: string[] }
  interface DiskUse {
    LayersSize: number;
    Containers?: { SizeRw?: number }[];
    Volumes?: { UsageData?: { Size: number } }[];
    BuildCache?: { Size: number }[];
  }
  interface File extends Stored { Spec: { Name: string; Labels?: Labels; Data?: string } }
  interface Key { Key: string; Value: string | null; ModifyIndex: number; Session?: string }
  interface Instance {
    Node: { Node: string; Address: string };
    Service: { ID: string; Address: string; Port: number };
    Checks: { Status: string; Output: string }[];
  }
  interface AuditEntry {
    time: string; who: string; from: string; method: string; path: string; object?: string; status: number;
    node: string;
  }
}
