import DockerAPI

/// Ranks containers for the kernel's OOM killer.
///
/// The kernel kills the process with the largest sum of its memory and its `oom_score_adj`, both in thousandths of the memory that
/// has run out. Subtracting the reservation therefore makes it compare what containers use beyond their reservations.
///
/// Source: proc_pid_oom_score_adj(5); kernel, mm/oom_kill.c (`oom_badness`).
enum KillOrder {
    private static let defaultPriority = 50
    private static let pointsPerPriority = 3
    private static let pointsForData = 100
    /// As many as for data, so that a container within its reservation outlives one that has data and no reservation.
    private static let pointsForReservation = 100

    /// The `oom_score_adj` of a container. Only a user's own value is negative, because that needs CAP_SYS_RESOURCE.
    ///
    /// - Parameter nodeMemory: the bytes that all containers together may use; nil if unknown.
    static func score(of container: ContainerSpecification, nodeMemory: Int64?) -> Int {
        // Docker's clients send 0 if the user has set nothing.
        if let own = container.options?.outOfMemoryScore, own != 0 { return own }
        guard let nodeMemory, nodeMemory > 0 else { return 0 }
        var score = 1_000 - pointsPerPriority * min(max(container.priority ?? defaultPriority, 0), 100)
        if container.mounts.contains(where: { ["volume", "bind"].contains($0.type) && !$0.isReadOnly }) {
            score -= pointsForData
        }
        let reserved = max(container.reservedMemory ?? 0, container.options?.memoryReservation ?? 0)
        guard reserved > 0 else { return score }
        // It can never exceed its reservation.
        if let limit = container.limits.memoryBytes, limit > 0, limit <= reserved { return 0 }
        let share = Int(min(Double(reserved) / Double(nodeMemory), 1) * 1_000)
        return max(score - pointsForReservation - share, 0)
    }
}
