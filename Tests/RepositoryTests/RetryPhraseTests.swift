import Foundation
import Testing

/// The leader replaces general advice in the errors of nodes by the command that repeats a release. It finds the advice by its words.
@Suite struct RetryPhraseTests {
    @Test(arguments: [
        ("deploy again", "Containers/Engine/Folders/ContainerEngine+FormerData.swift"),
        ("deploy again", "Manager/Planning/Volumes/DataChange.swift"),
        ("deploy again", "Stacks/Stacks/Rollout/DependencyWait.swift"),
        ("deploy again", "State/APIClient/Services/ConvergenceFailure.swift"),
        ("deploy again", "State/Model/Tasks/FirstStart.swift"),
        ("repeat the deployment or rollback", "Containers/Engine/Databases/DirectoryChange.swift"),
        (", or run 'clusterctl service restart ", "Containers/Engine/Databases/DirectoryChange.swift"),
    ])
    func senderUsesThePhraseThatTheLeaderReplaces(phrase: String, sender: String) throws {
        #expect(try Repository.text("Sources/Manager/Releases/Stacks/ReleaseFailure.swift").contains("\"\(phrase)\""))
        #expect(try Repository.text("Sources/" + sender).contains(phrase))
    }
}
