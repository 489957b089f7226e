@testable import DataPlanning
@testable import Dispatcher
@testable import Planning

extension DataGuard {
    func check() throws { try check(for: AccessView(whole: snapshot)) }
}
