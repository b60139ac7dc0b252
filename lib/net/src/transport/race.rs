//! Races staggered attempts, without waiting for each to time out, as RFC 8305 does for the addresses of a name.

use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use std::time::Duration;
use tokio::time::sleep;

/// Returns the first success among `attempts`. Each starts `head_start` after the previous attempt, or as soon as one fails.
///
/// # Errors
/// All failed. The error is that of the first attempt, which is the preferred one; `None` if there was no attempt.
pub async fn race_staggered<T, E>(
    attempts: Vec<BoxFuture<'_, Result<T, E>>>,
    head_start: Duration,
) -> Result<T, Option<E>> {
    let mut waiting = attempts.into_iter().enumerate();
    let mut running = FuturesUnordered::new();
    let mut first_error = None;
    loop {
        running.extend(waiting.next().map(|(rank, attempt)| async move { (rank, attempt.await) }));
        tokio::select! {
            biased;
            ended = running.next() => match ended {
                Some((_, Ok(value))) => return Ok(value),
                Some((0, Err(error))) => first_error = Some(error),
                Some((_, Err(_))) => {}
                None => return Err(first_error),
            },
            () = sleep(head_start), if waiting.len() > 0 => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::Instant;

    /// Races attempts, each given as its duration in milliseconds and whether it succeeds. Returns the outcome and its time.
    async fn race_attempts(attempts: &[(u64, bool)]) -> (Result<usize, Option<usize>>, u128) {
        let attempt = |(rank, &(ms, succeeds)): (usize, &(u64, bool))| -> BoxFuture<'static, _> {
            Box::pin(async move {
                sleep(Duration::from_millis(ms)).await;
                if succeeds { Ok(rank) } else { Err(rank) }
            })
        };
        let began = Instant::now();
        let outcome =
            race_staggered(attempts.iter().enumerate().map(attempt).collect(), Duration::from_millis(100)).await;
        (outcome, began.elapsed().as_millis())
    }

    #[tokio::test(start_paused = true)]
    async fn a_later_attempt_wins_only_if_the_earlier_ones_are_slow_or_fail() {
        assert_eq!(race_attempts(&[(90, true), (1, true)]).await, (Ok(0), 90));
        assert_eq!(race_attempts(&[(150, true), (60, true)]).await, (Ok(0), 150), "the first one keeps running");
        assert_eq!(race_attempts(&[(5_000, true), (10, true)]).await, (Ok(1), 110));
        assert_eq!(race_attempts(&[(5, false), (5, false), (5, true)]).await, (Ok(2), 15));
        assert_eq!(race_attempts(&[(500, false), (5, false)]).await, (Err(Some(0)), 500));
        assert_eq!(race_attempts(&[]).await, (Err(None), 0));
    }
}
