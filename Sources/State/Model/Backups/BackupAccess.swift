/// What the leader's gateway lets a worker do in the repository of volumes.
public enum BackupAccess: Sendable, Equatable {
    /// It may remove its stale locks.
    case locks
    /// It may add files, and read the index, the snapshots and the directory listings. restic needs these to skip unchanged files.
    case backup
    /// It may also read the content of files.
    case restore
}
