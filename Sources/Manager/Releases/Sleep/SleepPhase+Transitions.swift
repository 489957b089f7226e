import Model

extension ServiceSleep.Phase {
    /// What `SleepPolicy` has found about a main service of a stack.
    enum Event {
        /// All services of the stack are needed, and run.
        case stackIsUp
        /// It is needed, and its dependencies run.
        case mayStart
        /// It is needed, and a dependency does not run yet.
        case dependencyIsDown
        /// It is not needed, but a proxy may still pass requests on, or a service that depends on it runs.
        case idle
        /// It is not needed, all proxies hold its requests, and no service that depends on it runs.
        case unused
    }

    /// The next phase.
    func after(_ event: Event) -> Self {
        switch (self, event) {
        case (_, .stackIsUp): .awake
        case (.asleep, .dependencyIsDown), (.waiting, .dependencyIsDown): .waiting
        // Tasks that still run are not held back.
        case (_, .dependencyIsDown), (_, .mayStart): .starting
        case (.closing, .unused), (.asleep, .unused), (.asleep, .idle): .asleep
        case (_, .unused), (_, .idle): .closing
        }
    }
}
