import APIClient
import Model
import Platform

/// A task in the stream of changes: a tenth of its full size, and enough for lists and the map of the cluster.
struct TaskSummary: Encodable, Equatable, Sendable {
    let id: String
    let serviceID: String
    let nodeID: String?
    let slot: Int?
    let specVersion: UInt64?
    let createdAt: Timestamp
    let desiredState: TaskState
    let state: TaskState
    let since: Timestamp
    let error: String?
    /// Why a task without an error does not run or serve yet, as `clusterctl service ps` says it.
    let reason: String?
    let exitCode: Int?
    let isUnhealthy: Bool?
    let failedReadiness: String?
    /// The `TaskLeadership.term` of its claim, while that is valid.
    let leaderTerm: Int?

    init(_ task: ClusterTask) {
        (id, serviceID, nodeID, slot) = (task.id, task.serviceID, task.nodeID, task.slot)
        (specVersion, createdAt, desiredState) = (task.specVersion?.index, task.createdAt, task.desiredState)
        (state, since, error) = (task.status.state, task.status.timestamp, task.status.error)
        reason = error == nil && !state.isTerminal && !task.trouble.isEmpty ? task.trouble : nil
        exitCode = state.isTerminal ? task.status.containerStatus?.exitCode : nil
        isUnhealthy = task.status.isUnhealthy
        failedReadiness = task.status.failedReadiness
        leaderTerm = task.hasValidClaim ? task.leadership?.term : nil
    }

    enum CodingKeys: String, CodingKey {
        case id = "ID"
        case serviceID = "ServiceID"
        case nodeID = "NodeID"
        case slot = "Slot"
        case specVersion = "SpecVersion"
        case createdAt = "CreatedAt"
        case desiredState = "DesiredState"
        case state = "State"
        case since = "Since"
        case error = "Err"
        case reason = "Reason"
        case exitCode = "ExitCode"
        case isUnhealthy = "Unhealthy"
        case failedReadiness = "FailedReadiness"
        case leaderTerm = "LeaderTerm"
    }
}
