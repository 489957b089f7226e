import Compose
import ControlAPI
import Model
import Planning
import Platform
import Store

/// Decides the phase of each service of one stack (docs/design/sleep.md). It remembers only when each was last needed. Pure.
package struct SleepPolicy {
    /// The knowledge of the leader that is not in the state.
    struct Facts {
        /// The IDs of the services that a proxy reports as used.
        var usedServices: Set<String> = []
        /// The IDs of the services whose command a running backup needs.
        var backedUpServices: Set<String> = []
        /// False while a proxy may have visitors that the leader does not hear of.
        var hearsAllProxies = true
        /// A revision of the state that all proxies follow.
        var followedRevision: UInt64 = 0
    }

    package enum Limits {
        /// Nothing waits longer than this for a service to start, or beyond this number of failed tasks.
        package static let start: Duration = .seconds(300)
        static let failures = 3
        /// The time that a dependency with `service_started` gets to become healthy.
        static let plainDependency: Duration = .seconds(10)
        /// A stack stays awake if its tasks have no prepared successors after this time.
        static let preparation: Duration = .seconds(120)
        /// The time to the next decision while a stack changes its phase, or is idle and cannot sleep yet.
        static let recheck: Duration = .seconds(1)
    }

    /// When each main service was last needed, by its ID.
    private var neededAt: [String: Duration] = [:]
    /// The IDs of those that were needed at the last decision, and so until this one.
    private var lastNeeded: Set<String> = []
    /// The versions of the services' settings at the last decision.
    private var versions: [String: ObjectVersion?] = [:]

    /// - Returns: the state of each service by its ID, without those that need none; and the time until the next decision.
    mutating func decide(_ stack: SleepingStack, obstacle: String?, _ facts: Facts, wall: Timestamp, now: Duration) -> (
        states: [String: ServiceSleep], wait: Duration?
    ) {
        let idleTime = obstacle == nil ? stack.idleTime : nil
        noteNeeds(stack, idleTime: idleTime, facts, wall: wall, now: now)
        let ends = neededAt.mapValues { $0 + (idleTime ?? Limits.recheck) }.filter { $0.value > now }
        let isSteady = stack.services.allSatisfy { Self.isSteady($0, in: stack, at: wall) }
        let needed = Set(stack.mains.filter { ends[$0.id] != nil || !isSteady && !$0.isAsleep }.map(\.id))
        let isUp = stack.mains.allSatisfy { needed.contains($0.id) && Self.isUp($0, in: stack, at: wall) }
        var mains: [String: ServiceSleep] = [:]
        for service in stack.mains {
            let event: ServiceSleep.Phase.Event =
                isUp
                ? .stackIsUp
                : needed.contains(service.id)
                    ? Self.event(ofNeeded: service, in: stack, at: wall) : Self.event(ofIdle: service, in: stack, facts)
            let phase = service.sleepPhase.after(event)
            // The alert about a task that does not start counts from the beginning of `starting`.
            let since = service.sleep.flatMap { $0.phase == phase || phase == .awake ? $0.since : nil }
            mains[service.id] = ServiceSleep(phase, since: since ?? wall)
            mains[service.id]?.obstacle = obstacle
        }
        if isUp, stack.idleTime == nil { return ([:], nil) }
        var states: [String: ServiceSleep] = [:]
        for service in stack.services { states[service.id] = mains[stack.mainID(of: service.id)] }
        let isSettled = stack.mains.allSatisfy { service in
            isUp ? ends[service.id] != nil : service.isAsleep && !Self.hasRunningTask(service, in: stack)
        }
        return (states, isSettled ? idleTime.flatMap { _ in ends.values.min().map { $0 - now } } : Limits.recheck)
    }

    private mutating func noteNeeds(
        _ stack: SleepingStack, idleTime: Duration?, _ facts: Facts, wall: Timestamp, now: Duration
    ) {
        let all = Set(stack.mains.map(\.id))
        var needed: Set<String> = []
        for service in stack.services
        where facts.backedUpServices.contains(service.id)
            || service.spec.isOccasional && !stack.activeTasks(of: service).isEmpty
        {
            needed.formUnion(stack.needs(of: stack.mainID(of: service.id)))
        }
        if idleTime == nil || stack.snapshot.releases(of: stack.name).last?.isUnderWay == true
            || stack.services.contains(where: { call(to: $0, in: stack, needed: needed, facts, wall: wall) != nil })
        {
            needed = all
        }
        // The time without requests counts only from when the services run, and this leader hears all proxies.
        let isWatched =
            facts.hearsAllProxies
            && stack.services.allSatisfy { $0.spec.isOccasional || Self.isSteady($0, in: stack, at: wall) }
        for service in stack.mains where !service.isAsleep && (!isWatched || versions[service.id] == nil) {
            needed.insert(service.id)
        }
        for id in needed.union(lastNeeded) { neededAt[id] = now }
        neededAt = neededAt.filter { all.contains($0.key) }
        lastNeeded = needed
        versions = Dictionary(uniqueKeysWithValues: stack.services.map { ($0.id, $0.specBase) })
    }

    // MARK: Waking

    /// Why one service wakes its whole stack.
    private enum Call {
        case request
        case changedSettings
        /// A user has changed it, or a former leader has begun to wake it.
        case foundWaiting
        /// Its tasks have got no prepared successors in time.
        case failedToSleep
    }

    /// - Parameter needed: the IDs of the main services that jobs and backups need.
    private func call(
        to service: Service, in stack: SleepingStack, needed: Set<String>, _ facts: Facts, wall: Timestamp
    ) -> Call? {
        if facts.usedServices.contains(service.id) { return .request }
        if let former = versions[service.id], former != service.specBase, !service.spec.isStopped {
            return .changedSettings
        }
        switch service.sleepPhase {
        case .waiting: return needed.contains(stack.mainID(of: service.id)) ? nil : .foundWaiting
        case .asleep where wall - (service.sleep?.since ?? wall) > Limits.preparation:
            return stack.activeTasks(of: service).contains { $0.desiredState == .running } ? .failedToSleep : nil
        case .asleep, .awake, .closing, .starting: return nil
        }
    }

    private static func event(ofNeeded service: Service, in stack: SleepingStack, at wall: Timestamp)
        -> ServiceSleep.Phase.Event
    {
        let mayStart = stack.dependencies(of: service).allSatisfy { other, condition in
            isUp(other, in: stack, at: wall, patience: condition == .started ? Limits.plainDependency : Limits.start)
        }
        return mayStart ? .mayStart : .dependencyIsDown
    }

    /// Whether nothing has to wait for the service: it serves, it has nothing to start, or its start fails.
    private static func isUp(
        _ service: Service, in stack: SleepingStack, at wall: Timestamp, patience: Duration = Limits.start
    )
        -> Bool
    {
        guard let sleep = service.sleep, [.starting, .closing].contains(sleep.phase) else {
            return !service.isHeldBySleep
        }
        guard SleepPlanner.unneededSuccessors(in: service, stack.snapshot).isEmpty else { return false }
        let active = stack.activeTasks(of: service)
        if service.spec.isOccasional || active.contains(where: stack.serves) || wall - sleep.since >= patience {
            return true
        }
        let tasks = stack.snapshot.tasks(ofService: service.id)
        // The planners have yet to replace a task that has just ended.
        guard !active.isEmpty || tasks.contains(where: { $0.desiredState <= .running }) else { return true }
        return tasks.count { RestartPolicy.hasEnded($0) && $0.updatedAt >= sleep.since } >= Limits.failures
    }

    // MARK: Falling asleep

    /// Whether the service does no work that must end first, and has no problem that sleep would hide.
    private static func isSteady(_ service: Service, in stack: SleepingStack, at wall: Timestamp) -> Bool {
        // These include a task that has just failed, and has no successor yet.
        let active = stack.snapshot.taskSet(ofService: service.id).filter { $0.desiredState <= .running }
        if service.spec.isOccasional { return active.isEmpty }
        if service.isAsleep { return true }
        let isUpdated = service.updateStatus.map {
            [UpdateState.completed, UpdateState.rollbackCompleted].contains($0.state)
        }
        return isUpdated != false && service.serving == nil
            && active.allSatisfy {
                stack.serves($0) && ($0.quickEnds == nil || wall - $0.updatedAt > RestartPolicy.quickEnd)
            }
    }

    /// A service stops after those that depend on it, and after all proxies hold its requests and have found no open one.
    private static func event(ofIdle service: Service, in stack: SleepingStack, _ facts: Facts)
        -> ServiceSleep.Phase.Event
    {
        guard stack.services.allSatisfy({ $0.sleepPhase != .closing || $0.version.index <= facts.followedRevision })
        else {
            return .idle
        }
        return stack.dependents(of: service).contains { !$0.isAsleep || hasRunningTask($0, in: stack) }
            ? .idle : .unused
    }

    private static func hasRunningTask(_ service: Service, in stack: SleepingStack) -> Bool {
        stack.snapshot.taskSet(ofService: service.id).contains {
            [.starting, .running].contains($0.status.state) && $0.nodeID.map(stack.snapshot.isUp) == true
        }
    }
}
