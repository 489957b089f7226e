import Engine
import Model
import Platform

/// Reports the `FirstStart` of a release's task, and keeps the task off the files of one that has failed.
extension Worker {
    private static let firstStartPolls = Backoff(from: .milliseconds(100), to: .seconds(1))

    /// - Throws: `EngineError.conflict` if the task would start on incomplete data, and no user has chosen that.
    func checkFirstStart(of task: ClusterTask) async throws {
        guard task.data?.guardsFirstStart == true, let failed = try await engine.firstStart(of: task.containerID)
        else { return }
        handle(.firstStart(failed), of: task.id)
        throw EngineError(.conflict, "\(failed.problem(of: task.serviceName)). \(failed.advice(restarting: task))")
    }

    /// Brings the task's status up to date.
    func noteFirstStart(of taskID: String) async {
        guard machines[taskID]?.task.followsCompose == true else { return }
        let present = try? await engine.firstStart(of: Self.containerID(taskID))
        if present != machines[taskID]?.status.containerStatus?.firstStart { handle(.firstStart(present), of: taskID) }
    }

    /// Polls a container until its first start has finished, or it has exited. Returns at once for any other.
    func watchFirstStart(of taskID: String) async {
        var (polls, isUnderWay) = (Self.firstStartPolls, true)
        while isUnderWay {
            let record = try? await engine.record(Self.containerID(taskID))
            isUnderWay = record?.isAlive == true && record?.specification.firstStartMounts != nil
            await noteFirstStart(of: taskID)
            guard isUnderWay, (try? await loop.time.pause(for: polls.next())) != nil else { return }
        }
    }
}
