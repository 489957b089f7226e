import Engine
import Model
import Platform

/// Updates the status that is reported to the managers.
extension TaskStateMachine {
    /// Moves the status forward, and asks for a report if it has changed. An earlier state is ignored.
    mutating func become(
        _ state: TaskState, _ message: String, error: String? = nil, reason: TaskReason? = nil,
        awaitsHealth: Bool = false, pid: Int32? = nil, exit: ContainerExit? = nil,
        at now: Timestamp
    ) -> [Action] {
        guard state >= status.state, !(status.state.isTerminal && state != status.state) else { return [] }
        var container = status.containerStatus
        if state >= .ready || container != nil {
            container = container ?? TaskStatus.ContainerStatus(containerID: containerID)
            if let pid { container?.pid = Int(pid) }
            if let exit { container?.exitCode = Int(exit.code) }
            if state.isTerminal { container?.pid = nil }
            if status.state < .running, state == .running { container?.closedPorts = nil }
        }
        var changed = TaskStatus(
            timestamp: now, state: state, message: message, error: error, containerStatus: container)
        changed.reason = reason
        changed.memoryKills = status.memoryKills
        changed.wasNodeOutOfMemory = status.wasNodeOutOfMemory
        if let kills = exit?.memoryKills { changed.note(kills) }
        changed.awaitsHealth = awaitsHealth
        if !state.isTerminal {
            changed.failedReadiness = status.failedReadiness
            changed.leaderClaim = status.leaderClaim
        }
        if state == .starting || state == .failed && isUnhealthy { changed.failedCheck = failedCheck }
        if changed.state == status.state, changed.error == status.error, changed.message == status.message,
            changed.containerStatus == status.containerStatus, changed.failedCheck == status.failedCheck
        {
            return []
        }
        status = changed
        return [.report]
    }

    /// A route may leave its port to the image. It cannot if there are many, so that the first few are enough for its message.
    mutating func note(_ exposedPorts: [UInt16]) {
        status.containerStatus?.exposedPorts = exposedPorts.isEmpty ? nil : Array(exposedPorts.prefix(8))
    }

    /// They are part of the status, so that they outlast a restart of the daemon.
    mutating func note(formerPorts ports: [UInt16]) {
        guard status.state == .preparing, !ports.isEmpty else { return }
        status.containerStatus = TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.closedPorts = ports
    }

    mutating func note(awaitedTask id: String) -> [Action] {
        guard status.containerStatus?.awaitedTask != id else { return [] }
        status.containerStatus = status.containerStatus ?? TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.awaitedTask = id
        return [.report]
    }

    /// The start, the rejection or the exit that follows reports it, unless the container goes on running.
    mutating func note(_ start: FirstStart?) -> [Action] {
        guard !status.state.isTerminal else { return [] }
        status.containerStatus = status.containerStatus ?? TaskStatus.ContainerStatus(containerID: containerID)
        status.containerStatus?.firstStart = start
        return isRunning && start?.state != .failed ? [.report] : []
    }
}

extension TaskStatus {
    mutating func note(_ kills: MemoryKills) {
        memoryKills = kills.count
        wasNodeOutOfMemory = kills.hasReachedLimit ? nil : true
    }
}
