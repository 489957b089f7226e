import Dispatcher
package import Model
import Planning

extension Cluster {
    /// The cluster as `/swarm` and `/info` show it. Clients such as Ansible read members that an update may have left out.
    ///
    /// - Parameter consensus: the settings by which the managers run.
    package func shown(_ consensus: ConsensusSettings, _ secrets: ClusterSecrets?) -> Cluster {
        var cluster = self
        cluster.spec.name = spec.name ?? "default"
        cluster.spec.labels = spec.labels ?? [:]
        cluster.spec.orchestration = .init(
            taskHistoryRetentionLimit: spec.orchestration?.taskHistoryRetentionLimit ?? Defaults.taskHistory)
        cluster.spec.dispatcher = .init(heartbeatPeriod: spec.dispatcher?.heartbeatPeriod)
        cluster.spec.encryptionConfig = .init(autoLockManagers: spec.encryptionConfig?.autoLockManagers ?? false)
        cluster.spec.raft = consensus.overlaid(by: spec.raft)
        cluster.spec.taskDefaults = .init()
        cluster.tlsInfo = secrets.map { ["TrustRoot": RootRotation.Wanted($0).roots.joined()] }
        return cluster
    }
}
