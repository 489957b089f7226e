// The response to `GET /cluster/capacity`.

declare namespace Api {
  interface ComputeSize { MemoryBytes: number; MilliCPUs: number }
  interface TaskCapacity { Name: string; ServiceID: string; Needed?: ComputeSize; HasData: boolean }
  interface NodeCapacity {
    ID: string; Name: string; Site?: string; Unavailability?: string; Conditions: string[]; Size: ComputeSize;
    Others: ComputeSize; Used?: ComputeSize; Needed: ComputeSize; Reserved: ComputeSize; Tasks: TaskCapacity[];
  }
  interface TaskOutcome { Name: string; Fate: string; Node?: string; Reason?: string }
  interface Loss {
    Name: string; NodeIDs: string[]; LosesQuorum: boolean; ServicesDown: string[]; RoutesDown: string[];
    Tasks: TaskOutcome[]; Overloads: string[];
  }
  interface Advice { Service: string; Reason: string; ComposeLines: string[] }
  interface Capacity {
    Nodes: NodeCapacity[]; Losses: Loss[]; SkippedLosses: number; Advice: Advice[]; Warnings: string[];
  }
}
