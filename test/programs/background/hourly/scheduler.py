# Every replica runs this. The schedule is written in the code: hourly, and first due in half an hour.
from datetime import datetime, timezone

from apscheduler.schedulers.blocking import BlockingScheduler
from apscheduler.triggers.cron import CronTrigger

from jobs import charge_hour

scheduler = BlockingScheduler(timezone="UTC")
minute = (datetime.now(timezone.utc).minute + 30) % 60
scheduler.add_job(charge_hour, CronTrigger.from_crontab(f"{minute} * * * *", timezone="UTC"))
scheduler.start()
